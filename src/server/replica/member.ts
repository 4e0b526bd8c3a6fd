// SPDX-License-Identifier: Apache-2.0

import type { Attributes } from "../../api/gen/membershippb.ts";
import type { Clock, CpuTimes } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { pause, settlesWithin, type Timers } from "../../base/contracts/timers.ts";
import { durationText } from "../../base/duration-text.ts";
import { failpoint } from "../../base/failpoint.ts";
import { invariant } from "../../base/invariant.ts";
import type { AlarmSet } from "../../core/alarm/index.ts";
import { leastVersion, writtenCost } from "../../core/apply/index.ts";
import {
  type Backend,
  BackgroundScheduler,
  type StorageVersion,
} from "../../core/backend/index.ts";
import type { ClusterMembership } from "../../core/membership/index.ts";
import { EntryType, type MemoryStorage, type Snapshot } from "../../core/raft/index.ts";
import type { LostEntriesEffect } from "../../core/replica/index.ts";
import { type AppendEffect, REDIRECT_REASONS, WAL_BATCH_BYTES } from "../../core/replica/index.ts";
import type { Wal } from "../../core/wal/index.ts";
import type { BackendTuning } from "../config/index.ts";
import type { BackendQuota } from "./backend-quota.ts";
import { type CompactionObserver, CompactionWork } from "./compaction-work.ts";
import { DiskStall } from "./disk-stall.ts";
import { LogWriter } from "./log-writer.ts";
import {
  type LoopCallbacks,
  type LoopDependencies,
  type LoopOptions,
  ReplicaLoop,
} from "./loop.ts";
import { NoSpaceAlarm } from "./no-space-alarm.ts";
import { proposeAttributes, publishAttributes } from "./publish.ts";
import { QuotaGate } from "./quota-gate.ts";
import { LOG_BYTES_MAX, type SnapshotDependencies, SnapshotWork } from "./snapshot-work.ts";
import { StoreHealth } from "./store-health.ts";
import { StoreWriter } from "./store-writer.ts";
import { WalBarrier } from "./wal-barrier.ts";

const CALLER = "replica/member.ts";
const REJECTING = {
  text: `this member rejects writes, because ${REDIRECT_REASONS.compacting}`,
  fix: "check its disk and CPU limit, --compaction-batch-limit and --compaction-sleep-interval, or raise its quota",
};
/** Between two attempts to publish the member's attributes. */
const PUBLISH_PAUSE_MS = 100;

/** Durations of disk work and compactions, for metrics. */
export interface DiskObserver {
  readonly compaction: CompactionObserver;
  wrote(bytes: number, durationMs: number): void;
  synced(durationMs: number): void;
  committed(durationMs: number): void;
}

/** The starting state of a member. */
export interface MemberLog {
  readonly identity: { readonly clusterId: bigint; readonly memberId: bigint };
  readonly wal: Wal;
  readonly storage: MemoryStorage;
  readonly membership: ClusterMembership;
  /** The snapshot that the log starts from; 0 if it starts at its beginning. */
  readonly snapshotIndex: number;
}

/** The deterministic parts that are driven here. */
export interface MemberEngines
  extends Pick<LoopDependencies, "replica" | "store" | "leases" | "auth" | "requestIds"> {
  readonly alarms: AlarmSet;
  readonly quota: BackendQuota;
}

export interface MemberOptions extends Omit<LoopOptions, "clusterId" | "memberId"> {
  /** Entries between two snapshots. */
  readonly snapshotCount: number;
  readonly pace: BackendTuning;
}

export interface MemberDependencies {
  readonly options: MemberOptions;
  readonly state: MemberLog;
  readonly backend: Backend;
  readonly engines: MemberEngines;
  /** Writes a `.snap` file, and deletes received databases of older ones. */
  readonly snapshotFiles: Pick<SnapshotDependencies, "membership" | "saveFile" | "release">;
  readonly clock: Clock;
  readonly cpuTimes: () => CpuTimes;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly observer: DiskObserver;
  readonly proposed: LoopDependencies["proposed"];
  /** The member cannot continue. Called once. */
  readonly failed: (error: Error) => void;
  /** Replaces the store by the state received from a leader for this entry. */
  readonly openReceived: (index: number) => Promise<Backend>;
}

/** The receivers of a member's events. */
export interface MemberCallbacks
  extends Omit<LoopCallbacks, "log" | "waits" | "whenCompacted" | "overQuota" | "lostEntries"> {
  /** Called before the member fails, for this reason and for good. */
  lostEntries(reason: string): void;
  /** The state was replaced by one from a leader. */
  restored(): void;
}

/** The engines of one member and their I/O: log, store, compaction, snapshots. */
export class Member {
  readonly loop: ReplicaLoop;
  readonly noSpace: NoSpaceAlarm;
  readonly quotaGate: QuotaGate;
  readonly background: BackgroundScheduler;
  readonly diskStall: DiskStall;
  readonly storeHealth: StoreHealth;
  readonly #dependencies: MemberDependencies;
  readonly #log: LogWriter;
  readonly #barrier: WalBarrier;
  readonly #store: StoreWriter;
  readonly #compaction: CompactionWork;
  readonly #snapshots: SnapshotWork;
  #restored: () => void = () => {};
  /** Progress of the next state from a leader that replaces the current one. */
  #restoration = Promise.withResolvers<void>();
  /** Appends that became durable while the state is being replaced; undefined otherwise. */
  #held: AppendEffect[] | undefined;
  #replacing: Promise<void> | undefined;
  #published: Attributes | undefined;
  #isStopped = false;
  #isFailed = false;

  constructor(dependencies: MemberDependencies) {
    this.#dependencies = dependencies;
    const { options, state, backend, engines, clock, timers, logger, observer, proposed } =
      dependencies;
    const { replica, store, leases, auth, requestIds } = engines;
    const failed = (error: unknown): void => this.fail(error);
    this.storeHealth = new StoreHealth(backend, clock, logger);
    const { readFailed } = this.storeHealth;
    this.loop = new ReplicaLoop(
      { replica, store, leases, auth, requestIds, clock, timers, logger, proposed, readFailed },
      { ...options, ...state.identity },
    );
    const { alarms, quota } = engines;
    this.noSpace = new NoSpaceAlarm({ replica: this.loop, alarms, logger });
    this.#log = new LogWriter({
      wal: state.wal,
      clock,
      observer,
      reads: () => store.counters.ranges - store.counters.entryRanges,
      done: (append) => {
        this.loop.turns.appended(clock.monotonicMs());
        this.#persisted(append);
      },
      wake: () => this.loop.wake(),
      failed,
      batchBytes: replica.hasEarlyApply ? WAL_BATCH_BYTES : undefined,
    });
    this.diskStall = new DiskStall(this.#log, replica, this.storeHealth, clock, logger);
    this.#barrier = new WalBarrier(replica, clock);
    this.#store = this.#createStoreWriter();
    const commit = (): Promise<boolean> => this.#store.commit();
    this.background = new BackgroundScheduler({
      clock,
      timers,
      requests: () => replica.appliedIndex + store.counters.ranges,
      writes: () => replica.appliedIndex,
    });
    this.#compaction = this.#paceBackgroundWork(commit, failed);
    const isCompacting = (): boolean => this.#compaction.isUnfinished;
    // An observer reports a shortage only in its own health.
    const alarm = replica.observer ? { isActive: false, raise: () => {} } : this.noSpace;
    this.quotaGate = new QuotaGate({
      quota,
      alarm,
      isCompacting,
      whenCompacted: (done) => this.#compaction.whenDone(done),
      writtenBytes: () => writtenCost(store.counters),
      rejecting: () => logger.log("warn", CALLER, REJECTING.text, { fix: REJECTING.fix }),
      clock,
    });
    this.#snapshots = new SnapshotWork(
      {
        backend,
        storage: state.storage,
        wal: state.wal,
        ...dependencies.snapshotFiles,
        clock,
        logger,
        confState: () => this.loop.confState,
        record: (write) => this.#log.record(write),
        commit,
        failed,
      },
      {
        snapshotCount: options.snapshotCount,
        logBytesMax: LOG_BYTES_MAX,
        lastIndex: state.snapshotIndex,
      },
    );
  }

  #createStoreWriter(): StoreWriter {
    const { options, backend, clock, timers, observer } = this.#dependencies;
    return new StoreWriter({
      backend,
      barrier: this.#barrier,
      clock,
      timers,
      observer,
      failed: (error) => this.fail(error),
      afterCommit: () => this.loop.wake(),
      pace: options.pace,
    });
  }

  /** Registers compactions and flushes of the index with the scheduler. */
  #paceBackgroundWork(
    commit: () => Promise<boolean>,
    failed: (error: unknown) => void,
  ): CompactionWork {
    const { options, backend, engines, clock, observer } = this.#dependencies;
    const compaction = new CompactionWork({
      clock,
      scheduler: this.background,
      observer: observer.compaction,
      store: engines.store,
      space: () => engines.quota.space,
      isStoreFull: () => backend.isFull,
      indexWritten: () => backend.indexWritten(),
      commit,
      failed,
      pace: options.pace,
    });
    // A compaction waits for a flush of the index.
    const indexPressure = (): number => Math.max(backend.indexPressure, compaction.pressure);
    backend.paceIndex(this.background.register(indexPressure));
    return compaction;
  }

  #persisted(append: AppendEffect): void {
    const { snapshot, entries, responses } = append;
    if (this.#held !== undefined) this.#held.push(append);
    else if (snapshot === undefined)
      this.#dependencies.engines.replica.persisted(entries, responses);
    else {
      this.#held = [];
      this.#replacing = this.#replaceState(append, snapshot).catch((error) => this.fail(error));
    }
    this.#barrier.check();
  }

  /** The log has confirmed a state from a leader: it replaces the current one. */
  async #replaceState({ entries, responses }: AppendEffect, snapshot: Snapshot): Promise<void> {
    const { state, backend, engines, snapshotFiles, openReceived, logger } = this.#dependencies;
    const { index, term } = snapshot.metadata;
    const fields = () => ({
      "current-snapshot-index": this.#snapshots.lastIndex,
      "current-applied-index": backend.boundary.consistentIndex,
      "incoming-leader-snapshot-index": index,
      "incoming-leader-snapshot-term": term,
    });
    logger.log("info", CALLER, "applying snapshot", fields());
    this.#snapshots.passed(index);
    failpoint("raftBeforeApplySnap");
    await backend.replace(
      () => openReceived(index),
      () => {
        this.storeHealth.replaced();
        engines.replica.restored(snapshot);
      },
    );
    failpoint("raftAfterApplySnap");
    if (this.#isStopped) return;
    logger.log("info", CALLER, "applied snapshot", fields());
    engines.replica.persisted(entries, responses);
    const held = this.#held ?? [];
    this.#held = undefined;
    for (const append of held) this.#persisted(append);
    state.wal.releaseTo(index);
    failpoint("raftAfterWALRelease");
    snapshotFiles.release(index);
    this.#restored();
    this.#restoration.resolve();
    this.#restoration = Promise.withResolvers();
    this.#compaction.wake();
    this.loop.wake();
  }

  /** Starts working. */
  start({ turned, restored, lostEntries, ...callbacks }: MemberCallbacks): void {
    this.#restored = restored;
    this.loop.start({
      log: this.#log,
      waits: () => ({
        wal: this.#log.waitsForMs,
        store: this.#store.measureWait(),
        cpu: this.#dependencies.cpuTimes(),
      }),
      ...callbacks,
      turned: () => {
        this.#store.check();
        this.diskStall.check();
        if (this.loop.store.isCompacting) this.#compaction.wake();
        this.quotaGate.check();
        this.#snapshots.check(this.#dependencies.engines.replica.appliedIndex);
        turned();
      },
      whenCompacted: (done) => this.#compaction.whenDone(done),
      overQuota: () => this.quotaGate.exceeded(),
      lostEntries: (lost) => {
        const error = new LostEntriesError(lost, this.loop.memberId);
        try {
          lostEntries(error.message);
        } finally {
          this.fail(error);
        }
      },
    });
    this.#compaction.wake();
  }

  /** Whether a snapshot is being recorded. */
  get isSnapshotting(): boolean {
    return this.#snapshots.isRunning;
  }

  /** Requests a snapshot after the current applied index. */
  forceSnapshot(): void {
    this.#snapshots.force();
    this.loop.wake();
  }

  /** Commits the applied state. Rejects if the store has failed. */
  async commitStore(): Promise<void> {
    if (!(await this.#store.commit())) throw new Error("store failed");
  }

  /** Like `commitStore`, but resolves with false if the commit still waits for the WAL after the timeout. */
  async commitStoreUnlessStalled(timeoutMs: number): Promise<boolean> {
    const committed = this.commitStore();
    while (!(await settlesWithin(this.#dependencies.timers, committed, timeoutMs)))
      if (this.#barrier.isWaiting) return false;
    await committed;
    return true;
  }

  /** Resolves with true once the WAL has the entries applied so far; with false after the timeout, or at a stop. */
  whenStored(timeoutMs: number, index = this.loop.status().appliedIndex): Promise<boolean> {
    const { replica } = this.#dependencies.engines;
    return this.loop.until(() => index <= replica.durableIndexMax, timeoutMs);
  }

  /** The oldest etcd that understands the entries after the last snapshot. */
  leastVersion(): StorageVersion {
    const { storage } = this.#dependencies.state;
    const low = Math.max(this.#snapshots.lastIndex + 1, storage.firstIndex());
    // The log restarts after a state that will become the store.
    if (low > storage.lastIndex()) return leastVersion([]);
    const entries = storage.entries(low, storage.lastIndex() + 1, Number.MAX_SAFE_INTEGER);
    invariant(typeof entries !== "string", "entries behind the last snapshot are in memory");
    const normal = entries.filter(({ type }) => type === EntryType.normal);
    return leastVersion(normal.map(({ data }) => data));
  }

  /**
   * Publishes this member's attributes to the cluster. Once that is applied here, so is everything
   * that was committed before: the member may serve.
   */
  async join(name: string, clientUrls: readonly string[]): Promise<void> {
    const { state, logger, timers } = this.#dependencies;
    const failed = (reason: string): void => {
      const fields = { "local-member-id": state.identity.memberId.toString(16), error: reason };
      logger.log("warn", CALLER, "failed to publish local member to cluster through raft", fields);
    };
    const lost = (): Promise<void> =>
      Promise.race([this.#restoration.promise, this.loop.reelection]);
    const rest = (): Promise<void> => pause(timers, PUBLISH_PAUSE_MS);
    const attributes = { name, clientUrls: [...clientUrls] };
    if (!(await publishAttributes(this.loop, attributes, failed, lost, rest))) return;
    this.#published = attributes;
    // The caller removes the marker of a rejoin, which must stay until the WAL has caught up.
    const { appliedIndex } = this.loop.status();
    while (!(await this.whenStored(PUBLISH_PAUSE_MS, appliedIndex))) if (this.#isStopped) return;
    logger.log("info", CALLER, "published local member to cluster through raft", {
      "local-member-id": state.identity.memberId.toString(16),
      "local-member-attributes": `{Name:${name} ClientURLs:[${clientUrls.join(" ")}]}`,
      "cluster-id": state.identity.clusterId.toString(16),
    });
  }

  /**
   * Repeats the entry of `join`, which changes nothing, and which every reader of a WAL knows.
   * Does nothing before `join`, since members of etcd 3.4 cannot apply that entry.
   */
  async publishAgain(): Promise<void> {
    if (this.#published !== undefined) await proposeAttributes(this.loop, this.#published);
  }

  /**
   * Before it stops, a leader transfers its leadership to the voter with the shortest disk wait, and
   * among equals to the one that has been reachable for longest.
   */
  async handOver(
    activeSinceMs: (id: bigint) => number | undefined,
    timeoutMs: number,
  ): Promise<void> {
    const { state, logger, engines } = this.#dependencies;
    const { memberId } = state.identity;
    if (!this.loop.status().isLeader) return;
    const waitMs = (id: bigint): number => engines.replica.followerWaitMs(id);
    const [target] = state.membership
      .members()
      .filter(({ id, isLearner }) => id !== memberId && !isLearner)
      .map(({ id }) => ({ id, sinceMs: activeSinceMs(id) ?? Number.POSITIVE_INFINITY }))
      .filter(({ sinceMs }) => sinceMs < Number.POSITIVE_INFINITY)
      .sort((a, b) => waitMs(a.id) - waitMs(b.id) || a.sinceMs - b.sinceMs);
    if (target === undefined) return;
    const own = { "local-member-id": memberId.toString(16) };
    const [from, to] = [memberId.toString(16), target.id.toString(16)];
    const begun = { ...own, "current-leader-member-id": from, "transferee-member-id": to };
    logger.log("info", CALLER, "leadership transfer starting", begun);
    const { clock } = this.#dependencies;
    const beganMs = clock.monotonicMs();
    const isDone = await this.loop.transferLeader(target.id, timeoutMs);
    if (isDone) {
      const fields = { ...own, "old-leader-member-id": from, "new-leader-member-id": to };
      const took = durationText(clock.monotonicMs() - beganMs);
      logger.log("info", CALLER, "leadership transfer finished", { ...fields, took });
    } else {
      const error = `${to} did not take over within ${durationText(timeoutMs)}`;
      logger.log("warn", CALLER, "leadership transfer failed", { ...own, error });
    }
  }

  /** Stops, and writes what was applied unless the member has failed. Log and store may be closed then. */
  async stop(hasDiskReserve = false): Promise<void> {
    this.#isStopped = true;
    this.loop.stop();
    this.background.stop(hasDiskReserve);
    const { replica } = this.#dependencies.engines;
    await this.#log.drain(() => !this.#isFailed && replica.storedIndex < replica.appliedIndex);
    await this.#log.settle();
    await this.#replacing;
    await this.#snapshots.settle();
    if (this.#isFailed) this.#store.abandon();
    else await this.#store.close();
  }

  /** Stops applying and committing, and reports the error. Only the first call counts. */
  fail(error: unknown): void {
    if (this.#isFailed) return;
    this.#isFailed = true;
    this.#isStopped = true;
    this.loop.stop();
    this.background.stop();
    this.#barrier.close();
    this.#dependencies.failed(error instanceof Error ? error : new Error(String(error)));
  }
}

/** The member's data is older than what it has acknowledged; the message names the remedy. */
export class LostEntriesError extends Error {
  override readonly name = "LostEntriesError";

  constructor({ lastIndex, acknowledgedIndex }: LostEntriesEffect, memberId: bigint) {
    super(
      `the WAL of this member ends at entry ${lastIndex}, but it has confirmed entry ` +
        `${acknowledgedIndex} to its cluster: its disk or machine was restored from a copy, or this ` +
        "directory is a copy of another member's. Delete a copy. Start a member that was restored with " +
        `--rejoin, or replace member ${memberId.toString(16)}`,
    );
  }
}
