// SPDX-License-Identifier: Apache-2.0

import { execFileSync, spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import { orLeftOut } from "../../test/support/harness/left-out.ts";
import { shellWord } from "./shell-word.ts";

const hasBash = spawnSync("bash", ["--version"]).status === 0;

test
  .runIf(orLeftOut(hasBash, "bash is not installed"))
  .each(["a", "x;y $z", "it's", "a\x1b[7m1'\\", "line\nbreak é"])(
  "a shell reads %j back",
  (text) => {
    const word = shellWord(text);
    expect(word).not.toMatch(/\p{C}/u);
    expect(execFileSync("bash", ["-c", `printf %s ${word}`], { encoding: "utf8" })).toBe(text);
  },
);

test("brackets are quoted, since a shell takes them for a pattern", () => {
  expect(["a/[xy]", "[::1]:2379"].map(shellWord)).toEqual(["'a/[xy]'", "'[::1]:2379'"]);
});
