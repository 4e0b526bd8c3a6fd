// SPDX-License-Identifier: Apache-2.0

import type { MethodDescriptor } from "../../../api/message-codec.ts";
import { GrpcCode } from "../../../api/rpc-errors.ts";
import { pause, type Timers } from "../../../base/contracts/timers.ts";
import { type LocalCalls, Metadata, type UnaryHandler } from "../../h2/index.ts";
import type { Access } from "../auth/access.ts";
import { CallFailure, GIVEN_UP } from "./call-failure.ts";
import { CallerKeys } from "./caller-keys.ts";

/** What the lock and election services need. */
export interface Coordination {
  readonly calls: LocalCalls;
  readonly access: Pick<Access, "caller">;
  readonly timers: Pick<Timers, "after">;
}

/** The means to undo a failed call. */
export interface Cleanup {
  /** Acts as the caller's user, also after the caller has left or its token has expired. */
  readonly keys: CallerKeys;
  pause(ms: number): Promise<void>;
}

/** Without the caller's token, and without its demand for a leader. */
const NO_METADATA = Metadata.of([]);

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
 * caller leaves.
 */
export function forCaller<Request, Answer>(
  { calls, access, timers }: Coordination,
  method: MethodDescriptor<Request, Answer>,
  work: (keys: CallerKeys, request: Request, cleanup: Cleanup) => Promise<Answer>,
): readonly [path: string, handler: UnaryHandler] {
  const handler: UnaryHandler = (call, message) => {
    // The message's memory is reused after this call.
    const request = method.request.decode(Buffer.from(message));
    const keys = new CallerKeys(calls, call);
    call.onCancel(() => keys.giveUp());
    const { peerAddress } = call;
    const certificateName = access.caller(call).username;
    const cleanup = {
      keys: new CallerKeys(calls, { metadata: NO_METADATA, peerAddress, certificateName }),
      pause: (ms: number) => pause(timers, ms),
    };
    work(keys, request, cleanup).then(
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
