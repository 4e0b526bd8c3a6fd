// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { failpoint } from "../../base/failpoint.ts";
import type { Backend } from "../../core/backend/index.ts";
import type { ConfState, MemoryStorage } from "../../core/raft/index.ts";
import { SnapshotPolicy } from "../../core/replica/index.ts";
import { SEGMENT_BYTES, type Wal } from "../../core/wal/index.ts";

const CALLER = "replica/snapshot-work.ts";
/** Minimum interval between snapshots: a fast member reaches the count many times a second. */
const SNAPSHOT_INTERVAL_MIN_MS = 1000;
/** With more than two segments a start would take long. */
export const LOG_BYTES_MAX = 2 * SEGMENT_BYTES;

/** The position of a snapshot in the log, and the members at that position. */
export interface SnapshotPosition {
  readonly index: number;
  readonly term: number;
  readonly confState: ConfState;
  /** The members there, in the form for a `.snap` file. */
  readonly data: Uint8Array;
}

export interface SnapshotDependencies {
  readonly backend: Backend;
  readonly storage: MemoryStorage;
  readonly wal: Wal;
  /** Writes to the log between two batches and syncs it. */
  readonly record: (write: () => void) => Promise<void>;
  /** Writes the `.snap` file, durably. */
  readonly saveFile: (place: SnapshotPosition) => Promise<void>;
  /** Deletes databases received for snapshots before `index`. */
  readonly release: (index: number) => void;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly confState: () => ConfState;
  /** The data of a snapshot taken now. */
  readonly membership: () => Uint8Array;
  /** Commits the store; false if it has failed. */
  readonly commit: () => Promise<boolean>;
  readonly failed: (error: unknown) => void;
}

export interface SnapshotWorkOptions {
  /** Entries between two snapshots. */
  readonly snapshotCount: number;
  /** A snapshot comes sooner if a start would have to read more of the log than this. */
  readonly logBytesMax: number;
  /** The last entry covered by a snapshot on disk. */
  readonly lastIndex: number;
}

/**
 * Records snapshots: commits the store, then writes the `.snap` file and the log's record of it,
 * and releases earlier entries. The log is never released beyond the committed state of the store.
 */
export class SnapshotWork {
  readonly #dependencies: SnapshotDependencies;
  readonly #policy: SnapshotPolicy;
  readonly #logBytesMax: number;
  #current: Promise<void> | undefined;

  constructor(dependencies: SnapshotDependencies, options: SnapshotWorkOptions) {
    this.#dependencies = dependencies;
    this.#logBytesMax = options.logBytesMax;
    this.#policy = new SnapshotPolicy({ ...options, intervalMinMs: SNAPSHOT_INTERVAL_MIN_MS });
  }

  /** Called between iterations: starts a snapshot if one is due. */
  check(appliedIndex: number): void {
    const nowMs = this.#dependencies.clock.monotonicMs();
    const isLogLong = this.#dependencies.wal.heldBytes > this.#logBytesMax;
    if (!this.#policy.isDue(appliedIndex, nowMs, isLogLong)) return;
    this.#dependencies.logger.log("info", CALLER, "triggering snapshot", {
      "local-member-applied-index": appliedIndex,
      "local-member-snapshot-index": this.#policy.lastIndex,
    });
    this.#policy.started(nowMs);
    this.#current = this.#take().catch(this.#dependencies.failed);
  }

  /** Requests a snapshot soon, however short the log is. */
  force(): void {
    this.#policy.force();
  }

  /** The log has a record of a state from the leader, which will become the store. */
  passed(index: number): void {
    this.#policy.passed(index);
  }

  /** The last entry covered by a snapshot on disk. */
  get lastIndex(): number {
    return this.#policy.lastIndex;
  }

  /** Whether a snapshot is being recorded: its file may exist without its record. */
  get isRunning(): boolean {
    return this.#policy.isRunning;
  }

  /** Resolves when no snapshot is being written. */
  async settle(): Promise<void> {
    await this.#current;
  }

  async #take(): Promise<void> {
    const { backend, storage, wal, logger } = this.#dependencies;
    // Collected now: entries are still being applied, and may change the members.
    const { consistentIndex: index, term } = backend.boundary;
    const confState = this.#dependencies.confState();
    const data = this.#dependencies.membership();
    if (!(await this.#dependencies.commit())) return;
    // A state from the leader may have arrived meanwhile, with a later position.
    const isLate = (): boolean => index <= this.#policy.lastIndex;
    if (isLate() || storage.lastIndex() < index) return this.#policy.finished(0);
    failpoint("xSnapBeforeFile");
    await this.#dependencies.saveFile({ index, term, confState, data });
    failpoint("xSnapAfterFile");
    await this.#dependencies.record(() => {
      if (!isLate()) wal.saveSnapshot(index, term, confState);
    });
    failpoint("xSnapAfterRecord");
    if (isLate()) return this.#policy.finished(0);
    wal.releaseTo(index);
    this.#dependencies.release(index);
    this.#policy.finished(index);
    logger.log("info", CALLER, "saved snapshot to disk", { "snapshot-index": index });
  }
}
