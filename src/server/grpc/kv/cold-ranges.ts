// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../../base/contracts/clock.ts";
import { FairQueue } from "../../../base/fair-queue.ts";
import {
  type Backend,
  COLD_CLIENT_MS,
  COLD_CLIENTS_MAX,
  COLD_TIME_FACTOR,
  READ_AHEAD_KEYS,
  READ_AHEAD_WAIT_MS_MAX,
  READ_AHEAD_WAITING_MAX,
  READ_SLICE_MS,
} from "../../../core/backend/index.ts";
import type { MvccStore, NextRead } from "../../../core/mvcc/index.ts";
import type { Slices } from "../../replica/index.ts";

export interface RangeSteps {
  /** Visits about so many keys; true when the range has ended. */
  step(keys?: number): boolean;
  /** What such a step would read; undefined if it reads nothing. */
  nextRead(keys: number): NextRead | undefined;
  readonly pairsRead: number;
}

export interface ColdDisk {
  /** Increases whenever this process reads from a disk instead of the kernel's cache. */
  readonly diskReads: () => number;
  readonly readAhead: (next: NextRead) => Promise<void>;
}

export interface ColdRangesOptions extends ColdDisk {
  readonly slices: Pick<Slices, "run">;
  readonly clock: Pick<Clock, "monotonicMs">;
}

/** The value of `diskReads` at a time. */
interface ReadCount {
  readonly reads: number;
  readonly atMs: number;
}

/** Has the pages of a step read off the main thread: first the index, which names the rows of the values. */
export async function readRangeAhead(
  backend: Pick<Backend, "readAhead">,
  store: Pick<MvccStore, "valueRowsOf">,
  next: NextRead,
): Promise<void> {
  await backend.readAhead("head", [next.from], next.keys);
  await backend.readAhead("key", store.valueRowsOf(next), 0);
}

/**
 * Runs long ranges in slices. A slice that ends by time still waits for at least one read, which takes up to
 * 100 ms on a throttled volume. So once a client's slice has waited for the disk, the pages of its
 * further slices are read off the main thread first, until they are found in memory again.
 *
 * One slice is read ahead at a time, and clients take turns: Node's few threads for reads also
 * sync files and resolve names, and they serve in the order of arrival.
 */
export class ColdRanges {
  readonly #options: ColdRangesOptions;
  /**
   * By client, oldest first: until when its slices are read ahead. A list counts its keys before it
   * reads values, and the index is often cached when they are not.
   */
  readonly #coldUntilMs = { keys: new Map<string, number>(), values: new Map<string, number>() };
  readonly #waiting = new FairQueue<() => Promise<void>>();
  #isReading = false;
  #count: ReadCount = { reads: 0, atMs: Number.NEGATIVE_INFINITY };

  constructor(options: ColdRangesOptions) {
    this.#options = options;
  }

  /** Calls `reject` if too many ranges wait. */
  run(range: RangeSteps, client: string, reject: () => void): void {
    const { slices, clock } = this.#options;
    /** Keys that were read ahead, and not visited yet. */
    let aheadKeys = 0;
    /** When the next slice became due. Its wait for other clients must not end the reading ahead. */
    let dueMs = clock.monotonicMs();
    const queue = (): void => {
      if (!slices.run(step, client)) reject();
    };
    const step = (): boolean => {
      const beganMs = clock.monotonicMs();
      const next = range.nextRead(READ_AHEAD_KEYS);
      const cold = next && this.#coldClients(next);
      if (aheadKeys <= 0 && dueMs < (cold?.get(client) ?? 0)) {
        aheadKeys = READ_AHEAD_KEYS;
        if (!this.#enqueue(range, client, queue)) reject();
        return true;
      }
      // Earlier reads are not this slice's. Asking the system each time would cost a few percent of a short range.
      const before = beganMs - this.#count.atMs < READ_SLICE_MS ? this.#count : this.#countReads();
      const { pairsRead } = range;
      const isDone = range.step(aheadKeys > 0 ? aheadKeys : undefined);
      // A step that counts reads no pairs, and is taken to have visited all of them.
      aheadKeys = range.pairsRead > pairsRead ? aheadKeys - (range.pairsRead - pairsRead) : 0;
      dueMs = clock.monotonicMs();
      const isSlow = dueMs - beganMs >= READ_SLICE_MS;
      if (isSlow && cold !== undefined) this.#noteReads(cold, client, before);
      return isDone;
    };
    queue();
  }

  /** Calls `resume` when the range's next slice is read ahead. False if too many wait. */
  #enqueue(range: RangeSteps, client: string, resume: () => void): boolean {
    const waiting = this.#waiting;
    if (waiting.length >= READ_AHEAD_WAITING_MAX && waiting.lengthOf(client) > 0) return false;
    const { clock } = this.#options;
    const untilMs = clock.monotonicMs() + READ_AHEAD_WAIT_MS_MAX;
    waiting.push(client, () => {
      const isLate = clock.monotonicMs() >= untilMs;
      const read = isLate ? Promise.resolve() : this.#readAhead(range, client);
      // The step meets the same failure, and reports it.
      void read.then(resume, resume);
      return read;
    });
    if (!this.#isReading) this.#readNext();
    return true;
  }

  readonly #readNext = (): void => {
    const read = this.#waiting.shift();
    this.#isReading = read !== undefined;
    void read?.().then(this.#readNext, this.#readNext);
  };

  async #readAhead(range: RangeSteps, client: string): Promise<void> {
    // The caller may have left meanwhile.
    const next = range.nextRead(READ_AHEAD_KEYS);
    if (next === undefined) return;
    const before = this.#countReads();
    await this.#options.readAhead(next);
    this.#noteReads(this.#coldClients(next), client, before);
  }

  #coldClients({ needsValues }: NextRead): Map<string, number> {
    return needsValues ? this.#coldUntilMs.values : this.#coldUntilMs.keys;
  }

  #countReads(): ReadCount {
    const { clock, diskReads } = this.#options;
    this.#count = { reads: diskReads(), atMs: clock.monotonicMs() };
    return this.#count;
  }

  #noteReads(cold: Map<string, number>, client: string, before: ReadCount): void {
    const { reads, atMs } = this.#countReads();
    if (reads === before.reads) return;
    const coldMs = Math.min(COLD_CLIENT_MS, COLD_TIME_FACTOR * (atMs - before.atMs));
    const untilMs = Math.max(cold.get(client) ?? 0, atMs + coldMs);
    cold.delete(client);
    cold.set(client, untilMs);
    if (cold.size > COLD_CLIENTS_MAX) cold.delete(cold.keys().next().value as string);
  }
}
