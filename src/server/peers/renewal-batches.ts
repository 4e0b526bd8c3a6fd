// SPDX-License-Identifier: Apache-2.0
//
// etcd's protocol has one HTTP request for each forwarded lease renewal. Between members of etcdx,
// concurrent renewals share one. Invariants:
//
// - A batch is sent after all of its renewals have arrived, so the leader never counts a lease's
//   time from a moment before its holder asked.
// - The leader treats each as a single renewal. Only a TTL from the leader is passed to a client.
// - What a batch leaves undecided is sent again with etcd's request; a renewal can be repeated.
//
// The request has the leases' IDs. The response has each ID followed by its TTL: 0 if the lease does
// not exist, -1 if undecided. All are signed 64-bit numbers, big-endian.

import type { Cancel, Timers } from "../../base/contracts/timers.ts";

export const LEASES_BATCH_PATH = "/leases/batch";
export const BATCH_RENEWALS_MAX = 512;
/** How long renewals wait for the response to the previous batch, whose leader may be gone. */
export const GATHER_MS = 5;
const NUMBER_BYTES = 8;
const UNDECIDED = -1;

/** A TTL in seconds for each lease of a batch, in its order; undefined if undecided. */
export type BatchTtls = readonly (number | undefined)[];

export function encodeBatch(numbers: readonly bigint[]): Buffer {
  const bytes = Buffer.alloc(numbers.length * NUMBER_BYTES);
  for (const [at, number] of numbers.entries()) bytes.writeBigInt64BE(number, at * NUMBER_BYTES);
  return bytes;
}

/** Throws a `RangeError` unless the body has a valid number of IDs. */
export function decodeBatch(body: Buffer): bigint[] {
  const length = body.length / NUMBER_BYTES;
  if (!Number.isInteger(length) || length < 1 || length > BATCH_RENEWALS_MAX) {
    throw new RangeError(`a batch of ${body.length} bytes`);
  }
  return Array.from({ length }, (_, at) => body.readBigInt64BE(at * NUMBER_BYTES));
}

export function encodeTtls(ids: readonly bigint[], ttls: BatchTtls): Buffer {
  return encodeBatch(ids.flatMap((id, at) => [id, BigInt(ttls[at] ?? UNDECIDED)]));
}

/** Undefined if this is no response about exactly these leases. */
export function decodeTtls(ids: readonly bigint[], body: Buffer): BatchTtls | undefined {
  if (body.length !== 2 * ids.length * NUMBER_BYTES) return undefined;
  const numberAt = (at: number): bigint => body.readBigInt64BE(at * NUMBER_BYTES);
  if (ids.some((id, at) => numberAt(2 * at) !== id)) return undefined;
  return ids.map((_, at) => Number(numberAt(2 * at + 1))).map((ttl) => (ttl < 0 ? undefined : ttl));
}

interface Waiting {
  readonly id: bigint;
  readonly resolve: (ttl: number | undefined) => void;
}

/** Gathers the renewals of one event-loop iteration, and those that arrive during a request. */
export class RenewalBatches {
  readonly #timers: Timers;
  readonly #send: (ids: readonly bigint[]) => Promise<BatchTtls>;
  #waiting: Waiting[] = [];
  #inFlight = 0;
  #cancelWait: Cancel | undefined;

  /** If `send` rejects, its renewals are undecided. */
  constructor(timers: Timers, send: (ids: readonly bigint[]) => Promise<BatchTtls>) {
    this.#timers = timers;
    this.#send = send;
  }

  /** The lease's new TTL; undefined if the batch has not decided it. */
  renew(id: bigint): Promise<number | undefined> {
    return new Promise((resolve) => {
      const count = this.#waiting.push({ id, resolve });
      if (count === BATCH_RENEWALS_MAX) this.#flush();
      else if (count > 1) return;
      else if (this.#inFlight === 0) this.#timers.soon(this.#flush);
      else this.#cancelWait = this.#timers.after(GATHER_MS, this.#flush);
    });
  }

  readonly #flush = (): void => {
    this.#cancelWait?.();
    this.#cancelWait = undefined;
    const batch = this.#waiting;
    if (batch.length === 0) return;
    this.#waiting = [];
    this.#inFlight++;
    const end = (ttls: BatchTtls): void => {
      this.#inFlight--;
      for (const [at, { resolve }] of batch.entries()) resolve(ttls[at]);
      this.#flush();
    };
    this.#send(batch.map(({ id }) => id)).then(end, () => end([]));
  };
}
