// SPDX-License-Identifier: Apache-2.0
// @module-tag operations

import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parseConfigYaml } from "../../../src/server/config/config-yaml.ts";
import { genuineCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const LETTERS = [..."018eExbo._+-"];
const textsOf = (length: number): string[] =>
  length === 0 ? [""] : textsOf(length - 1).flatMap((text) => LETTERS.map((each) => text + each));

/** Long runs of digits, which overflow, between the signs that numbers can have. */
const LONG_TEXTS = ["", "-", ".", "0x", "0b", "0o", "0"].flatMap((start) =>
  ["1", "1".repeat(20), "1".repeat(400), "1_1"].flatMap((digits) =>
    ["", ".1", "e308", "e309", "e-999", "E+81042", ".1e999", "e1e1"].map(
      (end) => start + digits + end,
    ),
  ),
);

function ours(text: string): unknown {
  try {
    return parseConfigYaml(text).root;
  } catch (error) {
    return String(error);
  }
}

test("each text like a number that is a string for etcd is that string here", () => {
  const texts = [1, 2, 3, 4].flatMap(textsOf).filter((text) => !/^(-|---|\.\.\.)$/.test(text));
  const file = join(tempDir(), "etcd.yml");
  // etcd names the type that it has found instead of a boolean, and exits.
  const isEtcdString = (text: string): boolean => {
    writeFileSync(file, `enable-pprof: ${text}\nlisten-peer-urls: invalid\n`);
    const { output } = spawnSync(genuineCommand()?.words[0] ?? "", [`--config-file=${file}`]);
    return output.join().includes("cannot unmarshal string");
  };
  expect(["e1", "1e1"].map(isEtcdString)).toEqual([true, false]);
  // One text of each shape is enough, since each costs a process.
  const shape = (text: string) =>
    text
      .replace(/(?<!^[-+]?)0|[18]/g, "1")
      .replace(/-/g, "+")
      .toLowerCase();
  const others = new Map(
    texts.filter((text) => ours(text) !== text).map((text) => [shape(text), text]),
  );
  const long = LONG_TEXTS.filter((text) => ours(text) !== text);
  expect([...others.values(), ...long].filter(isEtcdString)).toEqual([]);
  expect(["3e81042", "7402518e6093", "1e999"].map(ours)).toEqual([
    "3e81042",
    "7402518e6093",
    "1e999",
  ]);
});
