// SPDX-License-Identifier: Apache-2.0
//
// Opens or creates the store and the WAL of a member. All checks that can refuse the start come
// before either is opened, since opening changes both: a refused start changes nothing.

import type { Disk } from "../../base/contracts/disk.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { durationText } from "../../base/duration-text.ts";
import {
  type Backend,
  markStore,
  openLmdbBackend,
  openMemoryBackend,
} from "../../core/backend/index.ts";
import { isEmptyHardState } from "../../core/raft/index.ts";
import { type SnapshotMark, Wal, WalError } from "../../core/wal/index.ts";
import { bootstrapCluster, encodeMetadata } from "../../member/index.ts";
import { BackupProbe } from "./backup-probe.ts";
import { rescue, withoutLog } from "./check-position.ts";
import { checkStore, DamagedStoreError, type StoredState } from "./check-store.ts";
import { DataDirError, type DataPaths, prepareStore, storeError } from "./data-dir.ts";
import { forceNewCluster } from "./force-new-cluster.ts";
import { rejectIfMarked, removeMarker } from "./marker-files.ts";
import {
  checkVersions,
  type FoundingOptions,
  foundMember,
  type Joining,
  joinMember,
  logStart,
  type MemberState,
  type OpenedLog,
  openLog,
  type StateOptions,
  stateOf,
} from "./member-state.ts";
import { removeOrigin } from "./origin-file.ts";
import { placeReceivedStore } from "./received-store.ts";
import { localDisk, moveDataAside, type Rejoining, type StartPlan } from "./rejoin.ts";

const CALLER = "bootstrap/open-member.ts";
/** The name under which a damaged store is kept after it was rebuilt from the WAL. */
const BROKEN_SUFFIX = ".broken";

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
  /** Has a member that has lost its data join its cluster again. */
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
  const { rejoining, forceNewCluster = false } = options;
  if (!forceNewCluster && rejoining !== undefined) {
    const { backupDir } = rejoining;
    const backups = backupDir === undefined ? undefined : new BackupProbe(backupDir);
    const plan = await rejoining
      .plan(localDisk(disk, paths, backups))
      .finally(() => backups?.stop());
    if (plan.kind !== "resume") return beginPlanned(disk, paths, options, plan);
    // The rejoin marker stays until the member serves: the removal of its ID may be in flight.
    rejectIfMarked(disk, paths, ["lost-entries"]);
  } else if (!forceNewCluster) rejectIfMarked(disk, paths);
  return Wal.exists(disk, paths.wal) ? reopen(disk, paths, options) : begin(disk, paths, options);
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
  moveDataAside(disk, paths, options.logger);
  const bootstrapMode: BootstrapMode = { kind: "join", joining: async () => plan.joining };
  const opened = await begin(disk, paths, { ...options, bootstrapMode });
  removeMarker(disk, paths, "rejoining");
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
  removeOrigin(disk, paths);
  const opened = await withStore(disk, paths, logger, first);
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
  options: OpenMemberOptions,
): Promise<OpenedMember> {
  const { logger, wal } = options;
  const isAlone = options.forceNewCluster === true;
  const { start, stored, isBroken } = look(disk, paths);
  checkVersions(paths, stored, logger);
  const { consistentIndex } = stored.boundary;
  const log = namingRescue(paths, consistentIndex, () =>
    openLog(disk, paths, { start, consistentIndex }, logger, wal),
  );
  try {
    const begun = await withFounding(log, options);
    if (isBroken) setAside(disk, paths, logger);
    return await withStore(disk, paths, logger, (backend) => {
      const ended = isAlone ? forceNewCluster(begun, backend, logger) : begun;
      if (isAlone) {
        removeMarker(disk, paths, "lost-entries");
        removeMarker(disk, paths, "rejoining");
      }
      return stateOf(disk, paths, ended, backend, options);
    });
  } catch (cause) {
    log.wal.close();
    throw cause;
  }
}

/**
 * The starting points of log and store. A damaged store is rebuilt from a WAL that has all of it.
 */
function look(
  disk: Disk,
  paths: DataPaths,
): { readonly start: SnapshotMark; readonly stored: StoredState; readonly isBroken: boolean } {
  const nothing = openMemoryBackend();
  try {
    const stored = checkStore(disk, paths) ?? nothing;
    const { consistentIndex } = stored.boundary;
    const start = namingRescue(paths, consistentIndex, () => logStart(disk, paths));
    return { start, stored, isBroken: false };
  } catch (cause) {
    if (!(cause instanceof DamagedStoreError)) throw cause;
    const start = logStart(disk, paths);
    if (start.index > 0) throw cause;
    return { start, stored: nothing, isBroken: true };
  }
}

/** Damage of the WAL is not fatal if the store has data. */
function namingRescue<T>(paths: DataPaths, consistentIndex: number, action: () => T): T {
  try {
    return action();
  } catch (cause) {
    const isLost = cause instanceof WalError && cause.code !== "unusable" && consistentIndex > 0;
    if (!isLost) throw cause;
    throw new DataDirError(`${cause.message}; ${rescue(paths.store)}`, { cause });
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

function setAside(disk: Disk, { store, snap, wal }: DataPaths, logger: Logger): void {
  const broken = `${store}${BROKEN_SUFFIX}`;
  disk.removeTree(broken);
  disk.rename(store, broken);
  disk.syncDirectory(snap);
  const fields = { "kept-as": broken, log: wal };
  logger.log("warn", CALLER, "the store is corrupt; rebuilding it from the WAL", fields);
}

/** Opens or creates the store, and closes it again if the rest fails. */
async function withStore(
  disk: Disk,
  paths: DataPaths,
  logger: Logger,
  use: (backend: Backend) => MemberState,
): Promise<OpenedMember> {
  prepareStore(disk, paths, logger);
  const begunMs = performance.now();
  const backend = await openStore(disk, paths);
  const took = durationText(performance.now() - begunMs);
  logger.log("info", CALLER, "opened backend db", { path: paths.storeFile, took });
  try {
    return { backend, state: use(backend) };
  } catch (cause) {
    await backend.close();
    throw cause;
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
  return openStore(disk, paths);
}

async function openStore(disk: Disk, paths: DataPaths): Promise<Backend> {
  try {
    const isThere = (disk.stat(paths.storeFile)?.size ?? 0) > 0;
    if (isThere) markStore(disk, paths.storeFile);
    return await openLmdbBackend(paths.store, { directoryOps: disk });
  } catch (cause) {
    throw storeError(paths, cause);
  }
}
