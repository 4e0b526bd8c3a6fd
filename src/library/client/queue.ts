// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../api/gen/etcdserverpb.ts";
import {
  type Changes,
  joinQueue,
  type KeyCalls,
  untilFirst,
  type WatchedRange,
} from "../../api/key-queue.ts";
import type { Init, MethodDescriptor } from "../../api/message-codec.ts";
import { type CallOptions, within } from "../../client/index.ts";
import type { Calls } from "./calls.ts";
import { CompactedError, isTransient, LeaseLostError } from "./errors.ts";
import type { Lease } from "./leases.ts";
import { watchAnswers } from "./watches.ts";

const RETRY_PAUSE_MS = 100;

/** A key that is the first in its queue. */
export interface FirstKey {
  readonly lease: Lease;
  readonly key: Uint8Array;
  /** At which the key was created. */
  readonly revision: number;
}

/** The calls of a queue. They outlast any outage: only the signal or a rejection ends them. */
export class RetryingCalls implements KeyCalls {
  readonly #calls: Calls;
  readonly #options: CallOptions & { readonly signal: AbortSignal };

  constructor(calls: Calls, options: CallOptions & { readonly signal: AbortSignal }) {
    this.#calls = calls;
    this.#options = options;
  }

  async ask<Request, Answer>(
    method: MethodDescriptor<Request, Answer>,
    request: Init<Request>,
  ): Promise<Answer> {
    const { signal } = this.#options;
    for (;;) {
      try {
        return await this.#calls.read(method, request, { signal, timeoutMs: Infinity });
      } catch (error) {
        if (signal.aborted || !isTransient(error)) throw error;
        await within(RETRY_PAUSE_MS, this.#options);
      }
    }
  }

  /** Ends where events may be missing: after a compaction, or a transient error. */
  async *watch(range: WatchedRange): AsyncGenerator<Changes> {
    const request = { ...range, progressNotify: true };
    try {
      yield* watchAnswers(this.#calls, request, this.#options);
    } catch (error) {
      if (error instanceof CompactedError) return;
      if (this.#options.signal.aborted || !isTransient(error)) throw error;
      await within(RETRY_PAUSE_MS, this.#options);
    }
  }
}

interface Candidate {
  readonly name: Uint8Array;
  readonly value: Uint8Array;
  readonly lease: Lease;
  readonly signal: AbortSignal;
}

/**
 * Joins the queue, and waits until all earlier keys are gone.
 * @param onWait called if there are earlier keys
 * @throws {LeaseLostError} if our key was deleted meanwhile
 */
export async function enqueueAndWait(
  calls: Calls,
  { name, value, lease, signal }: Candidate,
  onWait: () => void,
): Promise<FirstKey> {
  const keys = new RetryingCalls(calls, { signal });
  const { key, revision, isFirst } = await joinQueue(keys, name, lease.id, value);
  if (isFirst) return { lease, key, revision };
  onWait();
  await untilFirst(keys, name, revision);
  const { kvs } = await keys.ask(KVService.range, { key });
  if (kvs[0]?.createRevision === revision) return { lease, key, revision };
  throw new LeaseLostError("the key was deleted while it waited for the lock or election");
}
