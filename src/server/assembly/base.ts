// SPDX-License-Identifier: Apache-2.0

import type { Logger, LogLevel } from "../../base/contracts/logger.ts";
import type { Alarm } from "../../core/alarm/index.ts";
import type { ApplyResult, Request } from "../../core/apply/index.ts";
import type { Backend } from "../../core/backend/index.ts";
import { type ClusterMembership, mayHaveOlderMembers } from "../../core/membership/index.ts";
import type { RaftLogger } from "../../core/raft/index.ts";
import { BackupStatus, TimelineFile } from "../../recovery/save/index.ts";
import type { AuditWriter } from "../audit/index.ts";
import type { DataPaths, MemberState } from "../bootstrap/index.ts";
import { openReceivedStore } from "../bootstrap/index.ts";
import { SharedLoad } from "../clients/index.ts";
import type { ServerConfig } from "../config/index.ts";
import { alarmTypeName, HashJobs, LeaseRenewals, LongReads } from "../grpc/index.ts";
import { type FileWatch, UpToDateCheck } from "../jobs/index.ts";
import { type PeerClient, storeExporter } from "../peers/index.ts";
import type { CompactionObserver, DiskObserver } from "../replica/index.ts";
import { Member, Slices, snapshotFiles } from "../replica/index.ts";
import { MetricRegistry } from "../telemetry/index.ts";
import { BackendStorage } from "./backend-storage.ts";
import type { Cleanup } from "./cleanup.ts";
import { buildEngines, type EngineObserver, type Engines } from "./engines.ts";
import { authLog } from "./logs/auth-log.ts";
import { logCompactions } from "./logs/store-log.ts";
import { type MemoryBudget, memoryBudget } from "./memory-budget.ts";
import {
  applyTimes,
  maintenanceTimes,
  type RequestTimes,
  requestTimes,
} from "./metrics/duration-metrics.ts";
import { leaseMetrics, timedExports, timedFiles } from "./metrics/rare-metrics.ts";
import type { Platform } from "./platform.ts";
import { buildFileWatch } from "./store-file.ts";

/**
 * Said whenever a commit index is stored behind entries that are still being written, so with many
 * writes of a cluster. Go etcd stores one after the other, and never says it.
 */
const STORED_TWICE = "missing from unstable log; ignoring";

const mebibytes = (bytes: number): string => `${Math.round(bytes / 2 ** 20)} MiB`;

const CALLER = "raft";

/** The input of a member: what a start has opened, and callbacks for its end. */
export interface Opened extends Platform {
  readonly config: ServerConfig;
  readonly logger: Logger;
  readonly paths: DataPaths;
  readonly backend: Backend;
  readonly state: MemberState;
  readonly auditWriter: AuditWriter | undefined;
  /** For requests to other members. */
  readonly client: PeerClient;
  /** Collects the steps that undo a start. */
  readonly cleanup: Cleanup;
  readonly failed: (error: Error) => void;
  /** Called when this member was removed from its cluster. */
  readonly removed: () => void;
}

/** The member itself, and what its services, links and jobs have in common. */
export interface MemberBase extends Opened {
  readonly live: LiveState;
  readonly metrics: MetricRegistry;
  readonly engines: Engines;
  readonly member: Member;
  readonly storage: BackendStorage;
  readonly slices: Slices;
  readonly longReads: LongReads;
  readonly memory: MemoryBudget;
  readonly load: SharedLoad;
  readonly fileWatch: FileWatch;
  readonly hashes: HashJobs;
  readonly renewals: LeaseRenewals;
  readonly backupStatus: BackupStatus;
  readonly upToDate: UpToDateCheck;
  /** Called after each request that was applied. */
  readonly applyListeners: EngineObserver["applied"][];
  readonly timeline: TimelineFile;
  readonly exportStore: ReturnType<typeof storeExporter>;
  readonly requestTimes: RequestTimes;
  readonly leaseExpired: () => void;
}

/** Builds the engines, and the loop that drives them; nothing runs yet. */
export function buildBase(opened: Opened): MemberBase {
  const { config, state, backend, paths, disk, clock, timers, logger, failed } = opened;
  const metrics = new MetricRegistry();
  const leases = leaseMetrics(metrics);
  const applyListeners: EngineObserver["applied"][] = [
    applyTimes(metrics),
    mixedClusterLog(state.membership, logger),
  ];
  const engines = buildEngines(opened, {
    leaseGranted: leases.granted,
    alarmChanged: alarmLog(logger),
    largeChange: largeChangeLog(logger),
    authChanged: authLog(logger),
    applied: (request, result, tookMs) => {
      for (const listener of applyListeners) listener(request, result, tookMs);
    },
    raft: raftLog(logger),
  });
  const requests = requestTimes(metrics);
  const member = new Member({
    options: {
      tickMs: config.heartbeatIntervalMs,
      slowApplyMs: config.warningApplyDurationMs,
      requestBytesMax: config.maxRequestBytes,
      snapshotCount: config.snapshotCount,
      pace: config.storePace,
    },
    state,
    backend,
    engines,
    snapshotFiles: timedFiles(metrics, clock, snapshotFiles(disk, paths.snap, state.membership)),
    clock,
    cpuTimes: opened.cpuTimes,
    timers,
    logger,
    observer: logCompactions(diskMetrics(metrics), engines.store, backend, logger),
    proposed: requests.proposed,
    failed,
    openReceived: (index) => openReceivedStore(disk, paths, index, logger),
  });
  const times = maintenanceTimes(metrics);
  const storage = new BackendStorage(backend, engines.quota, { clock, logger, times });
  const slices = new Slices(clock, (turn) => timers.soon(turn), member.storeHealth.readFailed);
  const memory = memoryBudget(config);
  logMemory(memory, logger);
  return {
    ...opened,
    live: { current: config, isServing: false },
    metrics,
    engines,
    member,
    storage,
    fileWatch: buildFileWatch({ ...opened, engines, member, storage, metrics }),
    slices,
    longReads: new LongReads(backend, slices, (run) => timers.soon(run)),
    memory,
    load: SharedLoad.create(memory.heldBytesMax),
    hashes: new HashJobs({ replica: member.loop, storage, slices, clock, times }),
    renewals: new LeaseRenewals(member.loop, clock),
    backupStatus: new BackupStatus(),
    upToDate: new UpToDateCheck(member.loop, clock),
    applyListeners,
    timeline: openTimeline(opened, engines),
    exportStore: timedExports(metrics, clock, storeExporter(paths, member, backend)),
    requestTimes: requests,
    leaseExpired: leases.expired,
  };
}

function openTimeline({ config, state, disk, paths, random, clock }: Opened, { store }: Engines) {
  // The removals of a forced cluster are not applied yet.
  const removed = config.forceNewCluster ? state.membership.members().length - 1 : 0;
  const { term, commit } = state.storage.initialState().hardState;
  return new TimelineFile(disk, paths, {
    clusterId: state.identity.clusterId,
    term,
    index: commit - removed,
    unixMs: clock.unixMs(),
    revision: store.currentRevision,
    forcedTag: removed !== 0 ? random.intBelow(2 ** 32) : undefined,
  });
}

interface LiveState {
  /** The current configuration, for settings that a reload can change. */
  current: ServerConfig;
  /** Whether the start is complete. */
  isServing: boolean;
}

/** Logs alarms that are raised and disarmed. */
function alarmLog(logger: Logger): (alarm: Alarm, isActive: boolean) => void {
  return ({ memberID, alarm }, isActive) => {
    const message = isActive ? "alarm raised" : "alarm disarmed";
    const fields = { alarm: alarmTypeName(alarm), from: memberID.toString(16) };
    logger.log("warn", CALLER, message, fields);
  };
}

/** A committed entry cannot be rejected. If it exceeds the memory, this line is all that explains the kill. */
function largeChangeLog(logger: Logger) {
  return (revision: number, changes: number): void =>
    logger.log("warn", CALLER, "applying an entry that may exceed the memory limit", {
      revision,
      "changed-keys-so-far": changes,
      fix: "if the member is killed now, and again at each start, raise --memory-limit and the container's limit until it has applied this revision",
    });
}

/** Logs how the memory limit is divided, and warns if it is too small. */
function logMemory(memory: MemoryBudget, logger: Logger): void {
  const limit = { "memory-limit": mebibytes(memory.limitBytes) };
  const threads = { "client-threads": memory.clientThreads };
  logger.log("info", CALLER, "sized buffers for the memory limit", {
    ...limit,
    ...threads,
    responses: mebibytes(memory.heldBytesMax),
    "write-buffer": mebibytes(memory.writeBufferBytesMax),
    "raft-log": mebibytes(memory.log.logBytesMax),
  });
  if (memory.limitBytes >= memory.minimumBytes) return;
  logger.log("warn", CALLER, "the memory limit is below the minimum; the member may be killed", {
    ...limit,
    ...threads,
    minimum: mebibytes(memory.minimumBytes),
    fix: "raise the container's limit and --memory-limit, or lower --client-threads",
  });
}

/**
 * Returns a listener that warns of the first committed transaction that fails for the revision that it
 * reads. Members of etcd 3.5 and 3.6 at which no client waits skip the read, and apply the writes (ADR 76).
 */
export function mixedClusterLog(
  membership: Pick<ClusterMembership, "clusterVersion">,
  logger: Logger,
): (request: Pick<Request, "kind">, result: ApplyResult) => void {
  let hasWarned = false;
  return (request, result) => {
    if (result.kind !== "error" || request.kind !== "txn" || hasWarned) return;
    if (result.error !== "compacted" && result.error !== "futureRevision") return;
    if (!mayHaveOlderMembers(membership.clusterVersion)) return;
    hasWarned = true;
    logger.log(
      "warn",
      CALLER,
      "rejected a transaction that etcd 3.5 and 3.6 members may have applied",
      {
        cause: "it reads a compacted or future revision, so the members' data can differ",
        fix: "run endpoint hashkv --cluster, and restore from the right member if the hashes differ",
      },
    );
  };
}

/** Passes raft's messages to the member's log. */
function raftLog(logger: Logger): RaftLogger {
  const say = (level: LogLevel) => (text: string) => logger.log(level, CALLER, text);
  const info = (text: string): void => {
    logger.log(text.endsWith(STORED_TWICE) ? "debug" : "info", CALLER, text);
  };
  return { debug: say("debug"), info, warn: say("warn"), error: say("error") };
}

/** Histograms of the work on log and store. */
function diskMetrics(registry: MetricRegistry): DiskObserver {
  const fsync = registry.histogram("etcd_disk_wal_fsync_duration_seconds");
  const commit = registry.histogram("etcd_disk_backend_commit_duration_seconds");
  const storeWrite = registry.histogram(
    "etcd_debugging_disk_backend_commit_write_duration_seconds",
  );
  const write = registry.histogram("etcd_disk_wal_write_duration_seconds");
  const written = registry.gauge("etcd_disk_wal_write_bytes_total");
  return {
    compaction: compactionMetrics(registry),
    wrote: (bytes, durationMs) => {
      written.value += bytes;
      write.observe(durationMs / 1000);
    },
    synced: (durationMs) => fsync.observe(durationMs / 1000),
    committed: (durationMs) => {
      commit.observe(durationMs / 1000);
      // The whole commit is one write.
      storeWrite.observe(durationMs / 1000);
    },
  };
}

function compactionMetrics(registry: MetricRegistry): CompactionObserver {
  const pause = registry.histogram("etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds");
  const total = registry.histogram("etcd_debugging_mvcc_db_compaction_total_duration_milliseconds");
  const last = registry.gauge("etcd_debugging_mvcc_db_compaction_last");
  return {
    sliced: (durationMs) => pause.observe(durationMs),
    finished: (durationMs, unixMs) => {
      total.observe(durationMs);
      last.set(Math.floor(unixMs / 1000));
    },
  };
}
