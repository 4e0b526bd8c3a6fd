// SPDX-License-Identifier: Apache-2.0

import { type RpcError, rpcErrors } from "../../../api/rpc-errors.ts";
import type { Clock } from "../../../base/contracts/clock.ts";
import { unlessUnreadable } from "../../../core/backend/index.ts";
import type { StoredHash } from "../../../core/mvcc/index.ts";
import type { ReplicaHandle, Slices } from "../../replica/index.ts";
import type { MaintenanceTimes, Storage } from "./storage.ts";

/** Rows that a hash computation visits before other work gets a turn. */
const HASH_ROWS_PER_STEP = 2000;
/**
 * Maximum number of concurrent hash computations; further ones are refused with "too many
 * requests".
 */
const HASH_JOBS_MAX = 16;

/** A request that waits for a hash. One of the three is called, once. */
export interface HashWaiter<T> {
  readonly isOver: boolean;
  done(hash: T): void;
  refused(error: RpcError): void;
  /** The work has ended because the request had gone. */
  stopped?(): void;
}

export interface HashJobsOptions {
  readonly replica: ReplicaHandle;
  readonly storage: Storage;
  readonly slices: Slices;
  readonly clock: Clock;
  readonly times: MaintenanceTimes;
}

/** Computes hashes of the state in slices, as long as their requests wait for them. */
export class HashJobs {
  readonly #options: HashJobsOptions;
  #running = 0;

  constructor(options: HashJobsOptions) {
    this.#options = options;
  }

  /** The hash of all rows on disk. */
  whole(waiter: HashWaiter<number>): void {
    if (this.#running >= HASH_JOBS_MAX) return waiter.refused(rpcErrors.requestTooManyRequests);
    const { replica, storage, clock, times } = this.#options;
    this.#running++;
    // Only rows on disk are hashed, so commit first.
    replica.whenCompacted(() => {
      this.#running--;
      if (waiter.isOver) return waiter.stopped?.();
      if (replica.store.isCompactionSuspended) return waiter.refused(rpcErrors.corrupt);
      const beganMs = clock.monotonicMs();
      const job = storage.wholeHash();
      this.#run(waiter, {
        step: () => {
          const hash = job.step(HASH_ROWS_PER_STEP);
          if (hash === undefined) return false;
          times.hashed(clock.monotonicMs() - beganMs);
          waiter.done(hash);
          return true;
        },
        close: () => job.close(),
      });
    });
  }

  /** The hash of the keys at a revision; 0 stands for the newest one. */
  ofRevision(revision: number, waiter: HashWaiter<StoredHash>): void {
    if (this.#running >= HASH_JOBS_MAX) return waiter.refused(rpcErrors.requestTooManyRequests);
    const { replica, clock, times } = this.#options;
    const found = unlessUnreadable(() => replica.store.hashByRevision(revision));
    if (found === undefined) return waiter.refused(rpcErrors.corrupt);
    if (found.kind === "hash") return waiter.done(found);
    if (found.kind !== "job") {
      return waiter.refused(found.kind === "future" ? rpcErrors.futureRev : rpcErrors.compacted);
    }
    const beganMs = clock.monotonicMs();
    this.#run(waiter, {
      step: () => {
        if (found.isLost) {
          found.close();
          this.ofRevision(revision, waiter);
          return true;
        }
        const outcome = found.step(HASH_ROWS_PER_STEP);
        if (!outcome.done) return false;
        times.hashedRevision(clock.monotonicMs() - beganMs);
        waiter.done(outcome.result);
        return true;
      },
      close: () => found.close(),
    });
  }

  #run(
    waiter: Pick<HashWaiter<never>, "isOver" | "refused" | "stopped">,
    job: { step(): boolean; close(): void },
  ): void {
    this.#running++;
    const isTaken = this.#options.slices.run(() => {
      if (waiter.isOver) {
        job.close();
        waiter.stopped?.();
      } else {
        const isDone = unlessUnreadable(() => job.step());
        if (isDone === false) return false;
        if (isDone === undefined) {
          job.close();
          waiter.refused(rpcErrors.corrupt);
        }
      }
      this.#running--;
      return true;
    });
    if (isTaken) return;
    this.#running--;
    job.close();
    waiter.refused(rpcErrors.requestTooManyRequests);
  }
}
