// SPDX-License-Identifier: Apache-2.0

import { RpcError } from "../../client/index.ts";
import { knownProblem } from "../../client/known-problem.ts";
import type { Terminal } from "../terminal/terminal.ts";

/** The cause of an error and its remedy; undefined if its text is sufficient. */
export function adviceFor(text: string): string | undefined {
  const problem = knownProblem(text);
  return problem === undefined ? undefined : `${problem.cause}: ${problem.remedy}`;
}

const lastTold = new WeakMap<Terminal, string>();

/** Writes a line of advice, but not the same one twice in a row. */
export function tellAdvice(terminal: Terminal, advice: string | undefined): void {
  if (advice === undefined || lastTold.get(terminal) === advice) return;
  lastTold.set(terminal, advice);
  terminal.error(`${advice}\n`);
}

const explained = new WeakSet<Terminal>();

/** Tells the certain cause of what follows: no other advice comes after it. */
export function tellCause(terminal: Terminal, advice: string): void {
  tellAdvice(terminal, advice);
  explained.add(terminal);
}

/** Gives advice on a call that ended a command, unless the command has already given better advice. */
export function tellAdviceOn(terminal: Terminal, { message, cause }: Error): void {
  if (explained.has(terminal)) return;
  if (!(cause instanceof RpcError) || cause.message !== message) return;
  tellAdvice(terminal, adviceFor(cause.details));
}
