// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../base/contracts/logger.ts";
import type { Backend } from "../../core/backend/index.ts";
import { BackupStatus, TimelineFile } from "../../recovery/save/index.ts";
import type { AuditWriter } from "../audit/index.ts";
import type { DataPaths, MemberState } from "../bootstrap/index.ts";
import { openReceivedStore } from "../bootstrap/index.ts";
import { SharedLoad } from "../clients/index.ts";
import type { ServerConfig } from "../config/index.ts";
import { HashJobs, LeaseRenewals, LongReads } from "../grpc/index.ts";
import { type FileWatch, UpToDateCheck } from "../jobs/index.ts";
import { type PeerClient, storeExporter } from "../peers/index.ts";
import { Member, Slices, snapshotFiles } from "../replica/index.ts";
import { MetricRegistry } from "../telemetry/index.ts";
import { BackendStorage } from "./backend-storage.ts";
import type { Cleanup } from "./cleanup.ts";
import { buildEngines, type EngineObserver, type Engines } from "./engines.ts";
import { alarmLog } from "./logs/alarm-log.ts";
import { authLog } from "./logs/auth-log.ts";
import { largeChangeLog } from "./logs/large-change-log.ts";
import { logMemory } from "./logs/memory-log.ts";
import { mixedClusterLog } from "./logs/mixed-cluster-log.ts";
import { raftLog } from "./logs/raft-log.ts";
import { logCompactions } from "./logs/store-log.ts";
import { type MemoryBudget, memoryBudget } from "./memory-budget.ts";
import { diskMetrics } from "./metrics/disk-metrics.ts";
import {
  applyTimes,
  maintenanceTimes,
  type RequestTimes,
  requestTimes,
} from "./metrics/duration-metrics.ts";
import { leaseMetrics, timedExports, timedFiles } from "./metrics/rare-metrics.ts";
import type { Platform } from "./platform.ts";
import { buildFileWatch } from "./store-file.ts";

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
  readonly live: LiveConfig;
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
    timers,
    logger,
    observer: logCompactions(diskMetrics(metrics), engines.store, backend, logger),
    proposed: requests.proposed,
    failed,
    openReceived: (index) => openReceivedStore(disk, paths, index, logger),
  });
  const times = maintenanceTimes(metrics);
  const storage = new BackendStorage(backend, engines.quota, { clock, logger, times });
  const slices = new Slices(clock, (turn) => timers.soon(turn), member.loop.failedReads.report);
  const memory = memoryBudget(config);
  logMemory(memory, logger);
  return {
    ...opened,
    live: { current: config },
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

/** The current configuration, for settings that a reload can change. */
interface LiveConfig {
  current: ServerConfig;
}
