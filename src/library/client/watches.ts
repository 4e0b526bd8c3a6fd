// SPDX-License-Identifier: Apache-2.0

import {
  KVService,
  type WatchCreateRequest,
  type WatchResponse,
} from "../../api/gen/etcdserverpb.ts";
import type { Event } from "../../api/gen/mvccpb.ts";
import type { Init } from "../../api/message-codec.ts";
import { GrpcCode } from "../../api/rpc-errors.ts";
import { timerDelay } from "../../base/timer-delay.ts";
import {
  type CallOptions,
  nextRevision,
  RpcError,
  statusDetails,
  within,
} from "../../client/index.ts";
import { awaitsMember, type Calls, LEADERLESS_PAUSE_MS, type Limits } from "./calls.ts";
import { ClosedError, CompactedError, explained, isTransient, TimeoutError } from "./errors.ts";
import { Entry } from "./values.ts";

/** A watch event. For a deletion, the value is empty. */
export class Change extends Entry {
  /** The kind of event. */
  readonly type: "put" | "delete";
  /** The previous key-value pair, if the watch has `previous` and it is not compacted. */
  readonly previous: Entry | undefined;

  /** @internal */
  constructor({ type, kv, prevKv }: Event, hidden: number) {
    if (kv === undefined) throw new Error("an event without a key");
    super(kv, hidden);
    this.type = type === 0 ? "put" : "delete";
    this.previous = prevKv && new Entry(prevKv, hidden);
  }

  /** Like that of an entry, with `type` and `previous`. */
  override toJSON(): Record<string, unknown> {
    return { type: this.type, ...super.toJSON(), previous: this.previous?.toJSON() };
  }
}

/**
 * A stream of events, in revision order and without gaps. It starts when it is created, resumes
 * after connection failures, and keeps the process running until it is closed.
 */
export class Watch implements AsyncIterable<Change>, AsyncDisposable {
  /** Resolves with the store's current revision once the server has created the watch. */
  readonly started: Promise<number>;
  readonly #stop = new AbortController();
  readonly #signal: AbortSignal;
  readonly #answers: AsyncGenerator<WatchResponse>;
  readonly #hidden: number;
  #first: Promise<IteratorResult<WatchResponse>> | undefined;

  /** @internal */
  constructor(calls: Calls, request: Init<WatchCreateRequest>, hidden: number, limits: Limits) {
    const { client } = calls;
    const { signal, timeoutMs = calls.timeoutMs } = limits;
    const both = signal ? AbortSignal.any([signal, this.#stop.signal]) : this.#stop.signal;
    this.#signal = both;
    this.#hidden = hidden;
    this.#answers = watchAnswers(calls, request, { signal: both });
    this.#first = this.#answers.next();
    const late = setTimeout(() => {
      const text = `no member has begun to watch within ${timeoutMs} ms: ${client.endpoints.join()}`;
      this.#stop.abort(new TimeoutError(text));
    }, timerDelay(timeoutMs));
    this.started = this.#first
      .finally(() => clearTimeout(late))
      .then(
        ({ value }) => value?.header?.revision ?? 0,
        (error) => Promise.reject(this.#reason(error)),
      );
    // The iteration throws the same error.
    this.started.catch(() => {});
  }

  /**
   * Ends when the watch or the client is closed.
   * @throws {CompactedError} if events that were not delivered yet have been compacted, or the
   * cluster was restored to an earlier revision
   */
  async *[Symbol.asyncIterator](): AsyncGenerator<Change> {
    try {
      for (;;) {
        const { done, value } = await (this.#first ?? this.#answers.next());
        this.#first = undefined;
        if (done === true) return;
        for (const event of value.events) {
          this.#signal.throwIfAborted();
          yield new Change(event, this.#hidden);
        }
      }
    } catch (error) {
      const reason = this.#reason(error);
      if (!(reason instanceof ClosedError)) throw reason;
    } finally {
      this.close();
    }
  }

  #reason(error: unknown): unknown {
    return explained(error, this.#signal);
  }

  /** Cancels the watch. No event is delivered afterwards. */
  close(): void {
    this.#stop.abort(new ClosedError("the watch is closed"));
  }

  /** Calls `close`. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.close();
  }
}

/**
 * The responses of a watch without a gap, also while no member has a leader.
 * @throws {CompactedError | RpcError}
 */
export async function* watchAnswers(
  calls: Calls,
  request: Init<WatchCreateRequest>,
  options: CallOptions,
): AsyncGenerator<WatchResponse> {
  let { startRevision = 0 } = request;
  let seenRevision = 0;
  let servedMs = Date.now();
  for (;;) {
    const createRequest = { ...request, startRevision };
    try {
      for await (const answer of calls.watches.responses(createRequest, options)) {
        if (answer.canceled) throw refusal(answer, startRevision);
        const revision = answer.header?.revision ?? seenRevision;
        if (answer.created && revision < seenRevision) {
          await checkNotRestored(calls, request, seenRevision, options);
        }
        seenRevision = Math.max(seenRevision, revision);
        startRevision = nextRevision(answer, startRevision);
        yield answer;
        servedMs = Date.now();
      }
    } catch (error) {
      if (!awaitsMember(error, servedMs)) throw error;
      await within(LEADERLESS_PAUSE_MS, options);
    }
  }
}

/**
 * A watch has resumed on a member with a lower revision. Only a linearizable read shows whether the
 * member lags, or the cluster was restored and the watch would miss the events up to its position.
 * @throws {CompactedError} since the remedy is the same
 */
async function checkNotRestored(
  calls: Calls,
  { key }: Init<WatchCreateRequest>,
  seenRevision: number,
  options: CallOptions,
): Promise<void> {
  const { signal } = options;
  for (;;) {
    try {
      const { header } = await calls.read(KVService.range, { key, countOnly: true }, { signal });
      const revision = header?.revision ?? seenRevision;
      if (revision >= seenRevision) return;
      const text = `the cluster went back from revision ${seenRevision} to ${revision}, as after a restore`;
      throw new CompactedError(`${text}: read the keys again, and watch from there`);
    } catch (error) {
      if (!isTransient(error)) throw error;
      await within(LEADERLESS_PAUSE_MS, options);
    }
  }
}

function refusal({ compactRevision, cancelReason }: WatchResponse, revision: number): Error {
  if (compactRevision === 0) return new RpcError(GrpcCode.canceled, statusDetails(cancelReason));
  const text = `the changes after revision ${revision - 1} are no longer stored`;
  return new CompactedError(`${text}: read the keys again, and watch from there`, compactRevision);
}
