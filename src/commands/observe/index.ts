// SPDX-License-Identifier: Apache-2.0
//
// It has a bundle of its own, since it contains the server.

import { runProgram } from "../../cli/program.ts";
import { processTerminal } from "../../cli/terminal/terminal.ts";
import { observeProgram } from "./command.ts";

export function runObserveProgram(words: readonly string[]): Promise<number> {
  const surroundings = { environment: process.env, terminal: processTerminal() };
  return runProgram(observeProgram, words, surroundings);
}
