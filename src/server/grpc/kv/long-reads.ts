// SPDX-License-Identifier: Apache-2.0
//
// Runs long reads in slices that do not wait for the disk. A read whose slice has ended at missing pages
// leaves the queue of slices until other threads have fetched them; `pages/slice-reads.ts` has an example.
//
// The pages of one slice are fetched at a time, and clients take turns: Node's few threads for reads also
// sync files and resolve names, and they serve in the order of arrival.

import type { RpcError } from "../../../api/rpc-errors.ts";
import { FairQueue } from "../../../base/fair-queue.ts";
import {
  type Backend,
  DISK_WAITS_MAX,
  INTERRUPTED_SLICES_MAX,
  MISSING_PAGES_MAX,
  type MissingPages,
} from "../../../core/backend/index.ts";
import type { UnaryCall } from "../../h2/index.ts";
import type { Slices } from "../../replica/index.ts";
import { refusalStatus } from "../error-status.ts";

/** Runs the part of a slice that reads the store. Undefined if a missing page has interrupted it. */
export type StoreReads = <T>(reads: () => T) => T | undefined;

/** Does one slice; true if the read has ended. */
export type ReadStep = (readStore: StoreReads) => boolean;

type Caller = Pick<UnaryCall, "peerAddress" | "ended">;

export class LongReads {
  readonly #backend: Pick<Backend, "readCached">;
  readonly #slices: Pick<Slices, "run">;
  readonly #later: (run: () => void) => void;
  readonly #waiting = new FairQueue<() => Promise<void>>();
  #isFetching = false;

  constructor(
    backend: Pick<Backend, "readCached">,
    slices: Pick<Slices, "run">,
    later: (run: () => void) => void,
  ) {
    this.#later = later;
    this.#backend = backend;
    this.#slices = slices;
  }

  /** Calls `reject` if too many reads wait, or a page is unreadable. */
  run(step: ReadStep, call: Caller, reject: (error: RpcError) => void): void {
    let missing: MissingPages | undefined;
    // A short range must not read many pages that it does not need.
    let missingMax = 1;
    /** Slices in a row that were interrupted, or missed the same page as the one before. */
    let interruptions = 0;
    let lastPosition: number | undefined;
    const readStore = <T>(reads: () => T): T | undefined => {
      let result: T | undefined;
      const run = (): void => {
        result = reads();
      };
      // The page is unreadable, or was evicted again. Waiting for it reports the error, or makes progress.
      if (interruptions >= INTERRUPTED_SLICES_MAX) run();
      else missing = this.#backend.readCached(run, missingMax);
      const isStuck =
        missing !== undefined && (missing.wasInterrupted || missing.position === lastPosition);
      interruptions = isStuck ? interruptions + 1 : 0;
      lastPosition = missing?.position;
      return result;
    };
    const slice = (): boolean => {
      if (step(readStore)) return true;
      if (missing === undefined) return false;
      if (!this.#enqueue(missing, call, queue)) reject(refusalStatus.tooManyRequests);
      if (!missing.wasInterrupted) missingMax = Math.min(2 * missingMax, MISSING_PAGES_MAX);
      missing = undefined;
      return true;
    };
    const queue = (): void => {
      const failed = (): void => reject(refusalStatus.unreadable);
      if (!this.#slices.run(slice, call.peerAddress, failed)) reject(refusalStatus.tooManyRequests);
    };
    queue();
  }

  /** Calls `resume` when the pages are fetched. False if too many wait. */
  #enqueue(missing: MissingPages, call: Caller, resume: () => void): boolean {
    const waiting = this.#waiting;
    if (waiting.length >= DISK_WAITS_MAX && waiting.lengthOf(call.peerAddress) > 0) return false;
    waiting.push(call.peerAddress, async () => {
      if (!call.ended) await missing.prefetch();
      // An exception in the slice must not become a rejection that the queue ignores.
      this.#later(resume);
    });
    if (!this.#isFetching) this.#fetchNext();
    return true;
  }

  readonly #fetchNext = (): void => {
    const next = this.#waiting.shift();
    this.#isFetching = next !== undefined;
    void next?.().then(this.#fetchNext, this.#fetchNext);
  };
}
