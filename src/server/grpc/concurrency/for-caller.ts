// SPDX-License-Identifier: Apache-2.0

import type { MethodDescriptor } from "../../../api/message-codec.ts";
import { GrpcCode } from "../../../api/rpc-errors.ts";
import { type LocalCalls, Metadata, type UnaryHandler } from "../../h2/index.ts";
import type { Access } from "../auth/access.ts";
import { CallFailure, GIVEN_UP } from "./call-failure.ts";
import { CallerKeys } from "./caller-keys.ts";

/** What the lock and election services need. */
export interface Coordination {
  readonly calls: LocalCalls;
  readonly access: Pick<Access, "caller">;
  readonly isStopping: () => boolean;
  /** False only if every other member is known to run etcdx. */
  readonly mayHaveEtcdMembers: () => boolean;
  /** The key of a failed call may have stayed in its queue. */
  readonly cleanupFailed?: (peerAddress: string, error: unknown) => void;
}

/**
 * Whether a call keeps the code of this error, so that its client turns to another member. Clients
 * of an etcd that stops get that code from their closed connection.
 */
export function endsByStop({ isStopping }: Coordination, { code }: CallFailure): boolean {
  return code === GrpcCode.unavailable && isStopping();
}

/** Code and text of an error. In etcd these services lose the codes of the calls they make. */
function failureOf(needs: Coordination, error: unknown): readonly [code: number, text: string] {
  if (!(error instanceof CallFailure)) throw error;
  if (error === GIVEN_UP || endsByStop(needs, error)) return [error.code, error.message];
  return [GrpcCode.unknown, error.message];
}

/** An error of the services themselves. */
export function refusal(text: string): CallFailure {
  return new CallFailure(GrpcCode.unknown, text);
}

export type Cleanup = Pick<CallerKeys, "ask">;

/**
 * Beside etcd members, a cleanup is proposed immediately or never: soon the caller may hold the same
 * key through such a member, which does not write it (ADR 70).
 */
function cleanupFor(needs: Coordination, peerAddress: string, username: string): Cleanup {
  const callerInfo = { metadata: Metadata.of([]), peerAddress, certificateName: username };
  return {
    ask: (method, request) => {
      // The client of a member that stops must be able to turn to another immediately.
      const cannotWait = needs.isStopping() || needs.mayHaveEtcdMembers();
      // A member may return as etcd while the cleanup waits, which then withdraws it.
      const hasClientLeft = cannotWait ? undefined : needs.mayHaveEtcdMembers;
      const keys = new CallerKeys(needs.calls, { ...callerInfo, cannotWait, hasClientLeft });
      return keys.ask(method, request).catch((error: unknown) => {
        if (!needs.isStopping()) needs.cleanupFailed?.(peerAddress, error);
        throw error;
      });
    },
  };
}

/**
 * A unary method that makes other calls with its caller's permissions. `work` is cancelled when the
 * caller leaves. `cleanup` acts as the caller's user, also after the caller has left or its token
 * has expired.
 */
export function forCaller<Request, Answer>(
  needs: Coordination,
  method: MethodDescriptor<Request, Answer>,
  work: (keys: CallerKeys, request: Request, cleanup: Cleanup) => Promise<Answer>,
): readonly [path: string, handler: UnaryHandler] {
  const { calls, access } = needs;
  const handler: UnaryHandler = (call, message) => {
    // The message's memory is reused after this call.
    const request = method.request.decode(Buffer.from(message));
    const { peerAddress, certificateName } = call;
    // As in etcd, a call that has begun keeps waiting when its member loses the leader.
    const metadata = Metadata.of([...call.metadata.all()].filter(([name]) => name !== "hasleader"));
    const keys = new CallerKeys(calls, { metadata, peerAddress, certificateName });
    call.onCancel(() => keys.giveUp());
    const cleanup = cleanupFor(needs, peerAddress, access.caller(call).username);
    work(keys, request, cleanup).then(
      (answer) => {
        if (call.ended) call.release();
        else call.respond(method.response.encode(answer as never));
      },
      (error: unknown) => {
        if (call.ended) call.release();
        else call.fail(...failureOf(needs, error));
      },
    );
  };
  return [method.path, handler];
}
