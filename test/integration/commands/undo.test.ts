// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { expect, onTestFinished, test } from "vitest";
import { ctlProgram } from "../../../src/commands/ctl/index.ts";
import { startEtcd } from "../../../src/library/embed.ts";
import { runForPerson } from "./persons-terminal.ts";
import { runOwn } from "./run-ctl.ts";

test("undo takes back a change, a deletion and a new key, and itself", async () => {
  const server = await startEtcd();
  onTestFinished(() => server.stop());
  const run = async (...words: readonly string[]): Promise<string> => {
    const line = ["--endpoints", server.clientUrls[0] ?? "", ...words];
    const { code, stdout, stderr } = await runOwn(ctlProgram, line);
    return code === 0 ? stdout : stderr;
  };
  const value = () => run("get", "a", "--print-value-only");
  await run("put", "a", "1");
  await run("put", "a", "2");
  expect(await run("undo", "a")).toBe("Restored a to revision 2\n");
  expect(await value()).toBe("1\n");
  await run("undo", "a");
  expect(await value()).toBe("2\n");
  await run("del", "a");
  expect(await run("undo", "a")).toBe("Restored a to revision 5\n");
  expect(await value()).toBe("2\n");
  expect(await run("undo", "a", "--rev", "2")).toBe("Restored a to revision 2\n");
  expect(await value()).toBe("1\n");
  await run("put", "new", "1");
  expect(await run("undo", "new")).toBe("Deleted new, which its last change created\n");
  expect(await run("get", "new")).toBe("");
  expect(await run("undo", "never")).toContain("the key does not exist");
});

test("on a terminal, undo says what it did to which key", async () => {
  const server = await startEtcd();
  onTestFinished(() => server.stop());
  const run = async (line: string): Promise<string> =>
    (await runForPerson(["--endpoints", server.clientUrls[0] ?? "", ...line.split(" ")])).stdout;
  await run("put a 1");
  expect(await run("undo a --dry-run")).toBe(
    "    - 1\nWould delete a, which its last change created\n",
  );
  await run("del a");
  expect(await run("undo a")).toBe("Restored a to revision 2\n");
});
