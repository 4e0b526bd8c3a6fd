// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../../base/contracts/clock.ts";
import {
  type Backend,
  COLD_CLIENT_MS,
  COLD_CLIENTS_MAX,
  READ_AHEAD_KEYS,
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
 */
export class ColdRanges {
  readonly #options: ColdRangesOptions;
  /** By client, oldest first: until when its slices are read ahead. */
  readonly #coldUntilMs = new Map<string, number>();
  #diskReads: number;

  constructor(options: ColdRangesOptions) {
    this.#options = options;
    this.#diskReads = options.diskReads();
  }

  /** Calls `reject` if too many ranges wait. */
  run(range: RangeSteps, client: string, reject: () => void): void {
    const { slices, clock, diskReads, readAhead } = this.#options;
    /** Keys that were read ahead, and not visited yet. */
    let aheadKeys = 0;
    const queue = (): void => {
      if (!slices.run(step, client)) reject();
    };
    const step = (): boolean => {
      const beganMs = clock.monotonicMs();
      const isCold = aheadKeys <= 0 && beganMs < (this.#coldUntilMs.get(client) ?? 0);
      const next = isCold ? range.nextRead(READ_AHEAD_KEYS) : undefined;
      if (next !== undefined) {
        this.#diskReads = diskReads();
        const before = this.#diskReads;
        const resume = (): void => {
          this.#noteReads(client, before);
          aheadKeys = READ_AHEAD_KEYS;
          queue();
        };
        // The step meets the same failure, and reports it.
        void readAhead(next).then(resume, resume);
        return true;
      }
      const { pairsRead } = range;
      const isDone = range.step(aheadKeys > 0 ? aheadKeys : undefined);
      // A step that counts reads no pairs, and is taken to have visited all of them.
      aheadKeys = range.pairsRead > pairsRead ? aheadKeys - (range.pairsRead - pairsRead) : 0;
      // Asking the system costs a few percent of a short range, so only a slow slice does.
      if (clock.monotonicMs() - beganMs >= READ_SLICE_MS) this.#noteReads(client, this.#diskReads);
      return isDone;
    };
    queue();
  }

  #noteReads(client: string, before: number): void {
    const { clock, diskReads } = this.#options;
    const cold = this.#coldUntilMs;
    this.#diskReads = diskReads();
    if (this.#diskReads === before) return;
    cold.delete(client);
    cold.set(client, clock.monotonicMs() + COLD_CLIENT_MS);
    if (cold.size > COLD_CLIENTS_MAX) cold.delete(cold.keys().next().value as string);
  }
}
