// SPDX-License-Identifier: Apache-2.0
//
// The entry of a bundle with only the commands that probes and scripts start again and again. A container with a
// read-only root has no cache, so each start would parse all other commands.

import { findCommand } from "./cli/command-tree.ts";
import { ctlProgram } from "./commands/ctl/index.ts";
import type { ProgramName } from "./main.ts";

export { main } from "./main.ts";

const COMMANDS = ["endpoint health", "get", "put", "del"];

export function isProbe(name: ProgramName, words: readonly string[]): boolean {
  const isTopic = name === "etcdx" && words[0] === "ctl";
  if (name !== "etcdctl" && !isTopic) return false;
  const { command } = findCommand(ctlProgram, isTopic ? words.slice(1) : words);
  // The code of the flags that etcdctl lacks, such as --snapshot, would make this bundle half as large again.
  const isOwnFlag = (word: string): boolean =>
    Object.hasOwn(command?.ownFlags ?? {}, /^--([^=]*)/.exec(word)?.[1] ?? "");
  return COMMANDS.includes(command?.words.join(" ") ?? "") && !words.some(isOwnFlag);
}
