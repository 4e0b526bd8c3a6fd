// SPDX-License-Identifier: Apache-2.0

import type { Call, Program } from "../command.ts";
import type { Terminal } from "./terminal.ts";

/**
 * Whether a person reads the output and can type. This affects only the presentation. Under
 * etcdctl's name, or with an explicit format, the output is etcdctl's. The format may come from the
 * environment, so call this after reading it.
 */
export function isInteractive({ program, terminal, values }: Call): boolean {
  if (program.isExact === true || values.changed("write-out")) return false;
  return terminal.inIsTerminal() && terminal.outIsTerminal();
}

/**
 * Whether a person reads the errors and gets help with them: under etcdctl's name there are only
 * etcdctl's errors.
 */
export function isPersonHelped(program: Program, terminal: Terminal): boolean {
  return program.isExact !== true && terminal.errorColumns() !== undefined;
}

/** Whether a requested table has to fit a terminal. */
export function isTableFitted({ program, terminal }: Call): boolean {
  return program.isExact !== true && terminal.outIsTerminal();
}
