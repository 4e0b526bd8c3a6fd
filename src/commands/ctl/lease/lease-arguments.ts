// SPDX-License-Identifier: Apache-2.0

import { parseGoInt64 } from "../../../base/go-number.ts";
import { escapeForTerminal } from "../../../base/terminal-text.ts";
import type { Call } from "../../../cli/command.ts";
import { badArguments, CommandFailure } from "../../../cli/failures/exit-code.ts";
import { RpcError } from "../../../client/index.ts";

/**
 * The only argument of a command about a lease.
 * @param missing the error if there is none, or more than one
 * @throws {CommandFailure}
 */
export function leaseArgument({ positional, program }: Call, missing: string): bigint {
  const [word] = positional;
  if (word === undefined || positional.length !== 1) {
    throw badArguments(missing);
  }
  const id = parseGoInt64(word, 16);
  if (id.ok) return id.value;
  if (program.isExact !== true) {
    const text = `${escapeForTerminal(word)} is no lease ID; \`lease list\` shows them`;
    throw badArguments(text);
  }
  const text = `bad lease ID arg (${id.error}), expecting ID in Hex`;
  throw badArguments(text);
}

/**
 * Waits for a call and formats its error in the command's own way.
 * @throws {CommandFailure}
 */
export async function orFail<T>(
  answer: Promise<T>,
  exitCode: number,
  text: (message: string) => string,
): Promise<T> {
  try {
    return await answer;
  } catch (error) {
    if (!(error instanceof RpcError)) throw error;
    throw new CommandFailure(exitCode, text(error.message), { cause: error });
  }
}
