// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../api/gen/etcdserverpb.ts";
import { untilDeleted } from "../../api/key-queue.ts";
import { timerDelay } from "../../base/timer-delay.ts";
import { within } from "../../client/index.ts";
import { aTtl, checkOptions, describe, LIMITS } from "./arguments.ts";
import type { Calls } from "./calls.ts";
import { EtcdError, explained, LeaseLostError, TimeoutError } from "./errors.ts";
import { Lease } from "./leases.ts";
import { polledSignal } from "./polled-signal.ts";
import { enqueueAndWait, type FirstKey, RetryingCalls } from "./queue.ts";

/** Options of a lock or an election campaign. */
export interface HoldOptions {
  /** TTL of the lease in seconds: how long others wait if this process dies. Default: 10. */
  readonly ttl?: number | undefined;
  /** How long to wait for other holders; 0 acquires only if there is none. Default: no limit. */
  readonly timeoutMs?: number | undefined;
  /** Cancels the wait. It has no effect once the lock is acquired. */
  readonly signal?: AbortSignal | undefined;
}

const TTL_DEFAULT = 10;
const HOLD = { ttl: aTtl, ...LIMITS };
/** Before a holder whose watch was rejected reads its key and watches again. */
const REWATCH_PAUSE_MS = 1000;
const KEY_DELETED = "the key of the lock or election was deleted";

/**
 * The options among the arguments `(options?)` or `(work, options?)`.
 * @throws {TypeError}
 */
export function holdOptionsOf(
  first: HoldOptions | ((hold: never) => unknown) | undefined,
  second: HoldOptions | undefined,
): HoldOptions {
  if (typeof first !== "function" && second !== undefined) {
    throw new TypeError(`the work must be a function before the options, not ${describe(first)}`);
  }
  const options = typeof first === "function" ? second : first;
  return options === undefined ? {} : checkOptions(options, HOLD);
}

/**
 * Waits until our key is the oldest one in a queue. If the wait fails, the key is removed.
 * @throws {EtcdError} or the reason of the signal
 */
export async function waitInQueue(
  calls: Calls,
  name: Uint8Array,
  value: Uint8Array,
  { ttl = TTL_DEFAULT, timeoutMs = Infinity, signal }: HoldOptions,
): Promise<FirstKey> {
  const lease = await Lease.grant(calls, ttl, { signal });
  const startMs = performance.now();
  const late = new AbortController();
  let timer: NodeJS.Timeout | undefined;
  const giveUpAfter = (limitMs: number, text: string): void => {
    clearTimeout(timer);
    if (limitMs === Infinity) return;
    const restMs = timerDelay(startMs + limitMs - performance.now());
    timer = setTimeout(() => late.abort(new TimeoutError(text)), restMs);
  };
  const end = AbortSignal.any([lease.signal, late.signal, ...(signal ? [signal] : [])]);
  try {
    // `timeoutMs` limits the wait for others, not the round trip that finds out about them.
    giveUpAfter(Math.max(timeoutMs, calls.timeoutMs), "no response in time");
    const own = await enqueueAndWait(calls, { name, value, lease, signal: end }, () =>
      giveUpAfter(timeoutMs, `others still hold ${Buffer.from(name)} after ${timeoutMs} ms`),
    );
    lease.signal.throwIfAborted();
    return own;
  } catch (error) {
    const reason = explained(error, end);
    await lease[Symbol.asyncDispose]();
    throw reason;
  } finally {
    clearTimeout(timer);
  }
}

/**
 * Node's functions wrap the reason of a signal in an `AbortError`. The result is a `LeaseLostError` with
 * that error's name, code and other properties, so that callers can test for either.
 */
function asLoss(error: unknown, { reason }: AbortSignal): unknown {
  const isWrapper = error instanceof Error && error.name === "AbortError" && error.cause === reason;
  if (!isWrapper || !(reason instanceof LeaseLostError)) return error;
  // An error of the caller's own class lacks Node's code.
  if (!("code" in error) || error.code !== "ABORT_ERR") return error;
  return Object.assign(new LeaseLostError(error.message, { cause: reason }), error, {
    name: error.name,
  });
}

/** An acquired lock or a won election, until it is released or lost. */
export class Hold implements AsyncDisposable {
  /**
   * Fencing token: increases with every acquisition. Pass it to the protected resource, which
   * should reject tokens lower than the highest it has seen.
   */
  readonly token: number;
  /**
   * Aborts with a `LeaseLostError` when the lock is lost or released. Reading `aborted` checks the
   * lease's deadline, so it is accurate in synchronous code too.
   */
  readonly signal: AbortSignal;
  readonly #calls: Calls;
  readonly #key: Uint8Array;
  readonly #lease: Lease;
  readonly #end = new AbortController();

  /** @internal */
  constructor(calls: Calls, { lease, key, revision }: FirstKey) {
    this.token = revision;
    this.#calls = calls;
    this.#key = key;
    this.#lease = lease;
    const followLease = (): void => {
      if (lease.signal.aborted) this.#end.abort(lease.signal.reason);
    };
    this.signal = polledSignal(this.#end, followLease);
    lease.signal.addEventListener("abort", followLease);
    // The signal reports whatever ends the watch.
    this.#watch().catch(() => {});
  }

  /**
   * Reports that the key is gone, and revokes the lease: nothing is left that blocks others.
   * @internal
   */
  protected lose(reason = new LeaseLostError(KEY_DELETED)): void {
    if (this.signal.aborted) return;
    this.#end.abort(reason);
    // It is no longer renewed, so it expires if this fails.
    this.#lease.release().catch(() => {});
  }

  /**
   * Runs the work, and then releases the hold.
   * @throws {LeaseLostError} if it was lost before the work was done
   * @internal
   */
  static async during<H extends Hold, T>(hold: H, work: (hold: H) => T): Promise<Awaited<T>> {
    try {
      const result = await work(hold);
      hold.signal.throwIfAborted();
      await hold.#confirm();
      return result;
    } catch (error) {
      throw asLoss(error, hold.signal);
    } finally {
      await hold[Symbol.asyncDispose]();
    }
  }

  /** Waits for the deletion of the key. A failed watch or read is no evidence of it. */
  async #watch(): Promise<void> {
    const options = { signal: this.signal, isBackground: true };
    const keys = new RetryingCalls(this.#calls, options);
    let revision = this.token;
    while (!this.signal.aborted && !this.#calls.client.isClosed) {
      const isDeleted = await untilDeleted(keys, this.#key, revision).catch(() =>
        within(REWATCH_PAUSE_MS, options),
      );
      if (isDeleted === true) return this.lose();
      // A compaction may have removed the event.
      const read = await keys.ask(KVService.range, { key: this.#key }).catch(() => undefined);
      if (read === undefined) await within(REWATCH_PAUSE_MS, options);
      else if (read.kvs[0]?.createRevision !== this.token) return this.lose();
      revision = read?.header?.revision ?? revision;
    }
  }

  /** The event of a deletion may still be in flight; a linearizable read cannot miss it. */
  async #confirm(): Promise<void> {
    const reading = this.#calls.read(KVService.range, { key: this.#key }, { signal: this.signal });
    // Without a response, the lease's deadline is all that is known, and it was met.
    const response = await reading.catch((error: unknown) => {
      if (error instanceof EtcdError && !(error instanceof LeaseLostError)) return undefined;
      throw error;
    });
    if (response === undefined || response.kvs[0]?.createRevision === this.token) return;
    this.lose();
    throw this.signal.reason;
  }

  /** Releases the lock, or resigns. Succeeds if it was already lost. */
  async release(): Promise<void> {
    this.#markReleased();
    await this.#lease.release();
  }

  /** Like `release`, but if the cluster is unreachable, the lease is left to expire. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#markReleased();
    await this.#lease[Symbol.asyncDispose]();
  }

  #markReleased(): void {
    if (!this.signal.aborted) this.#end.abort(new LeaseLostError("it was released"));
  }
}
