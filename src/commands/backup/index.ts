// SPDX-License-Identifier: Apache-2.0
//
// It has a bundle of its own, since it contains the server's backups.

import { runProgram } from "../../cli/program.ts";
import { processTerminal } from "../../cli/terminal/terminal.ts";
import { backupProgram } from "./command.ts";

export function runBackupProgram(words: readonly string[]): Promise<number> {
  const surroundings = { environment: process.env, terminal: processTerminal() };
  return runProgram(backupProgram, words, surroundings);
}
