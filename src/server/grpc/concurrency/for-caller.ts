// SPDX-License-Identifier: Apache-2.0

import type { MethodDescriptor } from "../../../api/message-codec.ts";
import { GrpcCode } from "../../../api/rpc-errors.ts";
import type { LocalCalls, UnaryHandler } from "../../h2/index.ts";
import { CallFailure, GIVEN_UP } from "./call-failure.ts";
import { CallerKeys } from "./caller-keys.ts";

/** Code and text of an error. In etcd these services lose the codes of the calls they make. */
function failureOf(error: unknown): readonly [code: number, text: string] {
  if (!(error instanceof CallFailure)) throw error;
  if (error === GIVEN_UP) return [GrpcCode.canceled, error.message];
  return [GrpcCode.unknown, error.message];
}

/** An error of the services themselves. */
export function refusal(text: string): CallFailure {
  return new CallFailure(GrpcCode.unknown, text);
}

/**
 * A unary method that makes other calls with its caller's permissions. `work` is cancelled when the
 * caller leaves; `afterwards` returns keys for the necessary cleanup.
 */
export function forCaller<Request, Answer>(
  calls: LocalCalls,
  method: MethodDescriptor<Request, Answer>,
  work: (keys: CallerKeys, request: Request, afterwards: () => CallerKeys) => Promise<Answer>,
): readonly [path: string, handler: UnaryHandler] {
  const handler: UnaryHandler = (call, message) => {
    // The message's memory is reused after this call.
    const request = method.request.decode(Buffer.from(message));
    const keys = new CallerKeys(calls, call);
    call.onCancel(() => keys.giveUp());
    work(keys, request, () => new CallerKeys(calls, call)).then(
      (answer) => {
        if (call.ended) call.release();
        else call.respond(method.response.encode(answer as never));
      },
      (error: unknown) => {
        if (call.ended) call.release();
        else call.fail(...failureOf(error));
      },
    );
  };
  return [method.path, handler];
}
