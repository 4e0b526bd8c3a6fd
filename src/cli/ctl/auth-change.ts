// SPDX-License-Identifier: Apache-2.0

import type { ResponseHeader } from "../../api/gen/etcdserverpb.ts";
import type { Init, MethodDescriptor } from "../../api/message-codec.ts";
import type { Call } from "../command.ts";
import { openSession, printAnswer, withClient } from "../connect.ts";
import { badArguments, ExitCode } from "../failures/exit-code.ts";

/** Changes users or roles, and prints the result. These calls have no timeout. */
export async function changeAuth<Request>(
  call: Call,
  method: MethodDescriptor<Request, { readonly header: ResponseHeader | undefined }>,
  request: Init<Request>,
  done: string,
): Promise<number> {
  const { options, format, printer } = await openSession(call);
  const { header } = await withClient(options, (client) => client.call(method, request));
  printAnswer(call.terminal, format, printer.authChange, { done, header });
  return ExitCode.success;
}

/**
 * The words of a command that needs an exact number of them.
 * @throws {CommandFailure} with the required words
 */
export function exactWords({ positional }: Call, count: number, needs: string): readonly string[] {
  if (positional.length === count) return positional;
  throw badArguments(needs);
}
