// SPDX-License-Identifier: Apache-2.0
//
// The entry of a bundle that can run only `endpoint health`. Exec probes start that every few seconds, and a
// container with a read-only root has no compile cache, so each start would parse all other commands.

import { findCommand } from "./cli/command-tree.ts";
import { ctlProgram } from "./commands/ctl/index.ts";
import type { ProgramName } from "./main.ts";

export { main } from "./main.ts";

export function isProbe(name: ProgramName, words: readonly string[]): boolean {
  const isTopic = name === "etcdx" && words[0] === "ctl";
  if (name !== "etcdctl" && !isTopic) return false;
  const { command } = findCommand(ctlProgram, isTopic ? words.slice(1) : words);
  return command?.words.join(" ") === "endpoint health";
}
