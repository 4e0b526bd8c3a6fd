// SPDX-License-Identifier: Apache-2.0
//
// It has a bundle of its own, since it contains the server's configuration.

import { runProgram } from "../../cli/program.ts";
import { processTerminal } from "../../cli/terminal/terminal.ts";
import { restoreProgram } from "./command.ts";

export function runRestoreProgram(words: readonly string[]): Promise<number> {
  const surroundings = { environment: process.env, terminal: processTerminal() };
  return runProgram(restoreProgram, words, surroundings);
}
