// SPDX-License-Identifier: Apache-2.0

import type { Terminal } from "./terminal.ts";

/** Asks before a write, and names the context if there is one. Only a yes agrees. */
export function isConfirmed(
  terminal: Terminal,
  context: string | undefined,
  question: string,
): boolean {
  terminal.error(`${context === undefined ? "" : `[${context}] `}${question} [y/N] `);
  return /^y(es)?$/i.test(terminal.line(false)?.trim() ?? "");
}
