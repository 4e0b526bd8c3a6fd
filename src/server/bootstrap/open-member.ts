// SPDX-License-Identifier: Apache-2.0
//
// Opens or creates the store and the WAL of a member. All checks that can refuse the start come
// before either is opened, since opening changes both: a refused start changes nothing.

import type { Disk } from "../../base/contracts/disk.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { durationText } from "../../base/duration-text.ts";
import {
  type Backend,
  correctPage,
  corruptionIn,
  markStore,
  openLmdbBackend,
  openMemoryBackend,
} from "../../core/backend/index.ts";
import { isEmptyHardState } from "../../core/raft/index.ts";
import { Wal } from "../../core/wal/index.ts";
import {
  bootstrapCluster,
  encodeMetadata,
  markForced,
  markRunning,
  memberFilePath,
  readMemberFiles,
  recordRejoin,
  removeMemberFile,
} from "../../member/index.ts";
import { BackupProbe } from "./backup-probe.ts";
import { type CheckDataOptions, checkData } from "./check-data.ts";
import { withoutLog } from "./check-position.ts";
import { checkStore, corruptStoreError, isCorruptStore } from "./check-store.ts";
import { CORRECTED_TEXT, recordCorruption, reportCorruptMeta } from "./corruption-record.ts";
import {
  CorruptDataDirError,
  DataDirError,
  type DataPaths,
  prepareStore,
  storeError,
} from "./data-dir.ts";
import {
  type ClusterAt,
  forceNewCluster,
  rejectIfGrown,
  rejectIfQuorumRuns,
} from "./force-new-cluster.ts";
import type { KnownCorruption } from "./local-data.ts";
import {
  type FoundingOptions,
  foundMember,
  type Joining,
  joinMember,
  type MemberState,
  type OpenedLog,
  type StateOptions,
  stateOf,
} from "./member-state.ts";
import { rebuildIfDerived } from "./rebuild-derived.ts";
import { rebuildFromWal } from "./rebuild-from-wal.ts";
import { placeReceivedStore } from "./received-store.ts";
import { localDisk, moveDataAside, type Rejoining, type StartPlan } from "./rejoin.ts";

const CALLER = "bootstrap/open-member.ts";

export interface OpenedMember {
  readonly backend: Backend;
  readonly state: MemberState;
}

/** How to create a member that has no WAL yet. */
export type BootstrapMode =
  | { readonly kind: "found"; readonly founding: () => Promise<FoundingOptions> }
  | { readonly kind: "join"; readonly joining: () => Promise<Joining> };

export interface OpenMemberOptions extends StateOptions {
  readonly bootstrapMode: BootstrapMode;
  /** Whether an existing member continues without all others of its cluster. */
  readonly forceNewCluster?: boolean;
  /** Whether that may follow a forced start although the cluster has grown since, as with etcd. */
  readonly mayForceAgain?: boolean;
  /** Shows whether the others still run, which forbids `forceNewCluster`. */
  readonly clusterAt?: ClusterAt;
  /** Has a member whose data is lost or corrupt join its cluster again. */
  readonly rejoining?: Rejoining | undefined;
  readonly logger: Logger;
}

/**
 * The caller holds the directory's lock. Rejects with a `DataDirError` if the member cannot
 * continue from its WAL and store.
 */
export async function openMember(
  disk: Disk,
  paths: DataPaths,
  options: OpenMemberOptions,
): Promise<OpenedMember> {
  const { rejoining, forceNewCluster = false, logger } = options;
  if (forceNewCluster || rejoining === undefined) {
    if (!forceNewCluster) {
      rejectIfLostEntries(disk, paths);
      rejectIfRejoining(disk, paths);
    }
    return resume(disk, paths, options, { mayRejoin: false });
  }
  const start = async (corruption: KnownCorruption): Promise<OpenedMember> => {
    const { backupDir } = rejoining;
    const backups = backupDir === undefined ? undefined : new BackupProbe(backupDir);
    const plan = await rejoining
      .plan(localDisk(disk, paths, { backups, corruption }))
      .finally(() => backups?.stop());
    if (plan.kind !== "resume") return beginPlanned(disk, paths, options, plan);
    // The rejoin marker stays until the member serves: the removal of its ID may be in flight.
    rejectIfLostEntries(disk, paths);
    // Corrupt data is resumed only if no peers can replace it.
    const peers = { mayRejoin: corruption === "none" };
    return resume(disk, paths, options, peers);
  };
  const repair = (error: unknown, corruption: KnownCorruption): Promise<OpenedMember> => {
    if (!(error instanceof CorruptDataDirError)) throw error;
    const text = "the data is corrupt; looking for peers to replace it from";
    logger.log("error", CALLER, text, { "data-dir": paths.data, error: error.message });
    recordCorruption(disk, paths, error);
    return start(corruption);
  };
  return start("none").catch((error: unknown) => {
    // With an intact WAL the member has forgotten no vote, and may run while it cannot rejoin.
    const mayRun = isCorruptStore(error) && readMemberFiles(disk, paths).lostEntries === undefined;
    if (!mayRun) return repair(error, "proven");
    return repair(error, "reported").catch((proof: unknown) => repair(proof, "proven"));
  });
}

function rejectIfLostEntries(disk: Disk, paths: DataPaths): void {
  const { lostEntries } = readMemberFiles(disk, paths);
  if (lostEntries !== undefined) throw new DataDirError(lostEntries);
}

function rejectIfRejoining(disk: Disk, paths: DataPaths): void {
  const marker = readMemberFiles(disk, paths).rejoining;
  if (marker === undefined) return;
  const cluster =
    marker.clusterId === undefined ? "its cluster" : `cluster ${marker.clusterId.toString(16)}`;
  throw new DataDirError(
    `this member was about to rejoin ${cluster} under a new ID: start it with --rejoin, or empty ` +
      `${paths.member} and add the member`,
  );
}

async function resume(
  disk: Disk,
  paths: DataPaths,
  options: OpenMemberOptions,
  peers: Pick<CheckDataOptions, "mayRejoin">,
): Promise<OpenedMember> {
  if (!Wal.exists(disk, paths.wal)) return begin(disk, paths, options);
  const reopening = { ...options, ...peers };
  try {
    return await reopen(disk, paths, reopening);
  } catch (error) {
    const isLost = error instanceof CorruptDataDirError && !disk.stat(paths.storeFile)?.size;
    if (!isLost && !isCorruptStore(error)) throw error;
    const { logger } = options;
    const finding = corruptionIn(error);
    // The WAL of an outvoted member may have the wrong keys too.
    if (
      !finding?.isOutvoted &&
      ((await rebuildIfDerived(disk, paths, logger)) || (await rebuildFromWal(disk, paths, logger)))
    ) {
      recordCorruption(disk, paths, error);
      forgetFailures(disk, paths);
      return reopen(disk, paths, reopening);
    }
    if (peers.mayRejoin || finding === undefined) throw error;
    if (finding.page !== undefined && (await correctPage(paths.store, finding.page))) {
      logger.log("error", CALLER, CORRECTED_TEXT, { path: paths.storeFile, pages: finding.page });
      recordCorruption(disk, paths, new Error(CORRECTED_TEXT));
      return resume(disk, paths, options, peers);
    }
    // Nothing can repair the store now, and each read is verified.
    const opened = await reopen(disk, paths, { ...reopening, toleratesCorruption: true });
    // A contradiction is no finding in a page: the member takes it from its marker.
    if (!finding.isOutvoted) opened.backend.reportFinding(finding);
    return opened;
  }
}

async function beginPlanned(
  disk: Disk,
  paths: DataPaths,
  options: OpenMemberOptions,
  plan: Exclude<StartPlan, { kind: "resume" }>,
): Promise<OpenedMember> {
  if (plan.kind === "bootstrap") {
    const bootstrapMode: BootstrapMode = { kind: "found", founding: async () => plan.founding };
    return begin(disk, paths, { ...options, bootstrapMode });
  }
  recordRejoin(disk, paths, plan.joining.identity.memberId);
  moveDataAside(disk, paths, options.logger);
  const bootstrapMode: BootstrapMode = { kind: "join", joining: async () => plan.joining };
  const opened = await begin(disk, paths, { ...options, bootstrapMode });
  removeMemberFile(disk, paths, "rejoining");
  return opened;
}

async function begin(
  disk: Disk,
  paths: DataPaths,
  options: OpenMemberOptions,
): Promise<OpenedMember> {
  const { logger } = options;
  const applied = checkStore(disk, paths)?.boundary.consistentIndex ?? 0;
  if (applied > 0) throw withoutLog(paths);
  const first = await firstState(disk, paths, options);
  // It describes the WAL before this one.
  removeMemberFile(disk, paths, "origin");
  forgetFailures(disk, paths);
  const opened = await withStore(disk, paths, options, first);
  const { memberId, clusterId } = opened.state.identity;
  const ids = { "local-member-id": memberId.toString(16), "cluster-id": clusterId.toString(16) };
  logger.log("info", CALLER, "starting local member", ids);
  return opened;
}

async function firstState(
  disk: Disk,
  paths: DataPaths,
  options: OpenMemberOptions,
): Promise<(backend: Backend) => MemberState> {
  const { bootstrapMode, wal, learnersMax } = options;
  if (bootstrapMode.kind === "join") {
    const joining = await bootstrapMode.joining();
    return (backend) => joinMember(disk, paths, backend, joining, options);
  }
  const founding = await bootstrapMode.founding();
  return (backend) => foundMember(disk, paths, backend, { ...founding, wal, learnersMax });
}

async function reopen(
  disk: Disk,
  paths: DataPaths,
  options: OpenMemberOptions & CheckDataOptions,
): Promise<OpenedMember> {
  const { logger } = options;
  const isAlone = options.forceNewCluster === true;
  const log = checkData(disk, paths, options);
  try {
    if (isAlone) {
      const stored = checkStore(disk, paths) ?? openMemoryBackend();
      if (options.mayForceAgain !== true && readMemberFiles(disk, paths).wasForced)
        rejectIfGrown(log, stored, memberFilePath(paths, "forced"));
      if (options.clusterAt !== undefined) await rejectIfQuorumRuns(log, stored, options.clusterAt);
    }
    // The last process may have been killed after it had renamed the WAL or a store, and before the sync.
    for (const directory of [paths.member, paths.snap, paths.store])
      if (disk.stat(directory) !== undefined) disk.syncDirectory(directory);
    const begun = await withFounding(log, options);
    return await withStore(disk, paths, options, (backend) => {
      const ended = isAlone ? forceNewCluster(begun, backend, logger) : begun;
      if (isAlone) {
        removeMemberFile(disk, paths, "corrupt");
        removeMemberFile(disk, paths, "lost-entries");
        removeMemberFile(disk, paths, "rejoining");
      }
      return stateOf(disk, paths, ended, backend, options);
    });
  } catch (cause) {
    log.wal.close();
    throw cause;
  }
}

/**
 * An empty log belongs to a joining member, or to one that lost power before the founding entries
 * were written, by an older release that gave the WAL its name too early.
 */
async function withFounding(log: OpenedLog, options: OpenMemberOptions): Promise<OpenedLog> {
  const { bootstrapMode, logger } = options;
  const isBegun = log.start.index > 0 || log.entries.length > 0 || !isEmptyHardState(log.hardState);
  // With --rejoin the initial entries are written together with the WAL, or come from the leader.
  if (isBegun || bootstrapMode.kind === "join" || options.rejoining !== undefined) return log;
  const { members, name, token } = await bootstrapMode.founding();
  const { identity, hardState, entries } = bootstrapCluster(members, name, token);
  if (Buffer.compare(encodeMetadata(identity), log.metadata) !== 0) {
    const text =
      "the WAL is still empty: this member waits for the cluster it was added to; the first " +
      "member of a new cluster needs the flags of its first start";
    logger.log("warn", CALLER, text);
    return log;
  }
  log.wal.append(hardState, entries);
  log.wal.syncNow();
  return { ...log, hardState, entries };
}

/** They concern a store that has been replaced. */
function forgetFailures(disk: Disk, paths: DataPaths): void {
  removeMemberFile(disk, paths, "corrupt");
  removeMemberFile(disk, paths, "running");
}

/** Opens or creates the store, and closes it again if the rest fails. */
async function withStore(
  disk: Disk,
  paths: DataPaths,
  { logger, forceNewCluster: isForced }: OpenMemberOptions,
  use: (backend: Backend) => MemberState,
): Promise<OpenedMember> {
  prepareStore(disk, paths, logger);
  markRunning(disk, paths);
  const begunMs = performance.now();
  reportCorruptMeta(disk, paths, logger);
  const backend = await openStore(disk, paths);
  const took = durationText(performance.now() - begunMs);
  logger.log("info", CALLER, "opened backend db", { path: paths.storeFile, took });
  try {
    const state = use(backend);
    // Only after the WAL has the removals, so that an interrupted forced start can be repeated.
    if (isForced) markForced(disk, paths);
    else removeMemberFile(disk, paths, "forced");
    return { backend, state };
  } catch (cause) {
    await backend.close();
    throw corruptStoreError(paths, cause) ?? cause;
  }
}

/** Replaces the store by a state that a leader has sent and the WAL confirms. */
export async function openReceivedStore(
  disk: Disk,
  paths: DataPaths,
  index: number,
  logger: Logger,
): Promise<Backend> {
  placeReceivedStore(disk, paths, index, logger);
  removeMemberFile(disk, paths, "corrupt");
  return openStore(disk, paths);
}

async function openStore(disk: Disk, paths: DataPaths): Promise<Backend> {
  try {
    const isThere = (disk.stat(paths.storeFile)?.size ?? 0) > 0;
    if (isThere) markStore(disk, paths.storeFile);
    return await openLmdbBackend(paths.store, { directoryOps: disk });
  } catch (cause) {
    throw corruptStoreError(paths, cause) ?? storeError(paths, cause);
  }
}
