// SPDX-License-Identifier: Apache-2.0
//
// An unset shell variable gives an empty value, and a missing quote a stray word. A command that
// ignores either does something else than was asked.

import { goQuote } from "../../base/go-quote.ts";
import type { Call, Command } from "../command.ts";
import { badArguments } from "../failures/exit-code.ts";
import { CLIENT_CONFIG, CONTEXT } from "./client-config.ts";

/** A flag with a duration, and the word that follows in "10m ago". */
const UNQUOTED_AGO = /(?:^|\0)(--[\w-]+)[=\0](\d[\d.a-z]*[smhd])\0ago(?:\0|$)/;

/**
 * The flags that etcd's programs have too keep their meaning.
 * @throws {CommandFailure} for input that the command would ignore, or take for something else
 */
export function rejectIgnoredInput(command: Command, { values, positional, words }: Call): void {
  const own = { ...(command.isOwn && command.flags), ...command.ownFlags };
  for (const name of [...Object.keys(own), CLIENT_CONFIG, CONTEXT]) {
    if (!values.changed(name)) continue;
    const texts = [values.get(name)].flat();
    if ((texts.length === 0 || texts.includes("")) && own[name]?.mayBeEmpty !== true)
      throw badArguments(`--${name} is empty; give it a value, or omit it`);
  }
  const [, flag, duration] =
    (positional.includes("ago") && UNQUOTED_AGO.exec(words.join("\0"))) || [];
  if (flag !== undefined) throw badArguments(`write ${flag} ${duration} without the word ago`);
  const [stray] =
    command.words.length === 0 || Object.keys(command.args).length > 0 ? [] : positional;
  if (stray === undefined) return;
  const problem = `${command.words.join(" ")} takes no argument, but got ${goQuote(stray)}`;
  throw badArguments([problem, command.insteadOfArgument ?? []].flat().join("; "));
}

/** @throws {CommandFailure} for the words after the last argument, which etcdctl drops */
export function rejectExtraWords(positional: readonly string[], count: number): void {
  const stray = positional[count];
  if (stray !== undefined)
    throw badArguments(`${goQuote(stray)} is one argument too many; quote a text with spaces`);
}

/** @throws {CommandFailure} for the name that means the standard output in other programs */
export function rejectDash(path: string, what: string): void {
  if (path === "-")
    throw badArguments(`${what} cannot write to the standard output; name a file, such as ./out`);
}
