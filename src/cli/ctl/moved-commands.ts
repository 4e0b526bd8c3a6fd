// SPDX-License-Identifier: Apache-2.0

import type { Program } from "../command.ts";
import { allFlags, findCommand, firstWord } from "../command-tree.ts";

/** The subcommand, if the words name one of the two that etcd 3.6 moved from etcdctl to etcdutl. */
export function movedSnapshotCommand(ctl: Program, words: readonly string[]): string | undefined {
  const { command, rest } = findCommand(ctl, words);
  if (command?.words.join(" ") !== "snapshot") return undefined;
  const word = rest[firstWord(rest, allFlags(ctl, command)) ?? -1];
  return word === "status" || word === "restore" ? word : undefined;
}
