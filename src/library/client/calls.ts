// SPDX-License-Identifier: Apache-2.0

import { setTimeout as pause } from "node:timers/promises";
import type { Init, MethodDescriptor } from "../../api/message-codec.ts";
import {
  type CallOptions,
  type Client,
  isLeaderless,
  MEMBER_SEARCH_MS,
  memberProblemOf,
  WANTS_LEADER,
  WatchSession,
} from "../../client/index.ts";
import { checkOptions } from "./arguments.ts";
import { explained } from "./errors.ts";

export const LEADERLESS_PAUSE_MS = 100;

/** Whether a rejected call is repeated. Behind a learner's address, the client may find a voter. */
export function awaitsMember(error: unknown, startMs: number): boolean {
  if (isLeaderless(error)) return true;
  return memberProblemOf(error) === "learner" && Date.now() - startMs < MEMBER_SEARCH_MS;
}

/** Timeout and cancellation of a call. */
export interface Limits {
  /** Timeout in milliseconds, instead of the client's; `Infinity` for none. */
  readonly timeoutMs?: number | undefined;
  /** Cancels the call, which then throws the signal's reason. */
  readonly signal?: AbortSignal | undefined;
}

/** Makes calls within their limits, and converts their errors. */
export class Calls {
  readonly client: Client;
  /** Of a call that has no timeout of its own. */
  readonly timeoutMs: number;
  /** Carries all watches of the client. */
  readonly watches: WatchSession;

  constructor(client: Client, timeoutMs: number) {
    this.client = client;
    this.timeoutMs = timeoutMs;
    const options = { metadata: WANTS_LEADER, isBackground: true };
    this.watches = new WatchSession(client, options, { choosesIds: true });
  }

  /** For a read or an idempotent request: it is retried if a member fails. */
  read<Request, Response>(
    method: MethodDescriptor<Request, Response>,
    request: Init<Request>,
    limits: Limits = {},
  ): Promise<Response> {
    return this.run(limits, (options) =>
      this.client.call(method, request, { ...options, repeatable: true }),
    );
  }

  /** For a write: it is executed at most once. */
  write<Request, Response>(
    method: MethodDescriptor<Request, Response>,
    request: Init<Request>,
    limits: Limits = {},
  ): Promise<Response> {
    return this.run(limits, (options) => this.client.call(method, request, options));
  }

  /** @throws {EtcdError} or the reason of the signal */
  async run<T>(limits: Limits, work: (options: CallOptions) => Promise<T>): Promise<T> {
    const { signal, timeoutMs = this.timeoutMs } = checkOptions(limits);
    signal?.throwIfAborted();
    const startMs = Date.now();
    const deadlineMs = startMs + timeoutMs;
    const options = {
      ...(timeoutMs === Infinity ? {} : { deadlineMs }),
      ...(signal === undefined ? {} : { signal }),
      metadata: WANTS_LEADER,
    };
    for (;;) {
      try {
        return await work(options);
      } catch (error) {
        if (!awaitsMember(error, startMs) || Date.now() > deadlineMs)
          throw explained(error, signal);
        await pause(LEADERLESS_PAUSE_MS);
      }
    }
  }
}
