// SPDX-License-Identifier: Apache-2.0

import { ETCD_VERSION } from "../../api/versions.ts";
import { EMPTY_BYTES } from "../../base/bytes.ts";
import { type Disk, DiskError } from "../../base/contracts/disk.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import {
  type Backend,
  storageVersionOf,
  unsupportedVersion,
  wholeText,
} from "../../core/backend/index.ts";
import {
  ClusterMembership,
  formatId,
  type Member,
  storedClusterVersion,
  tooOldFor,
} from "../../core/membership/index.ts";
import { type HardState, MemoryStorage } from "../../core/raft/index.ts";
import { confStateOf } from "../../core/replica/index.ts";
import {
  type AcceptLog,
  isSyncedEndCopied,
  lastValidSnapshot,
  type OpenedWal,
  type SnapshotMark,
  Wal,
  type WalCreateOptions,
  type WalOptions,
} from "../../core/wal/index.ts";
import {
  bootstrapCluster,
  decodeMetadata,
  encodeMetadata,
  type Identity,
  type InitialMember,
} from "../../member/index.ts";
import { checkSnapshotFiles, tellStrayFiles } from "./check-files.ts";
import { checkEnd, checkPosition, withoutLog } from "./check-position.ts";
import { DataDirError, type DataPaths } from "./data-dir.ts";

const CALLER = "bootstrap/member-state.ts";

/**
 * The starting state of a member: its identity, its WAL on disk and in memory, its position in it.
 */
export interface MemberState {
  readonly identity: Identity;
  readonly wal: Wal;
  readonly storage: MemoryStorage;
  readonly membership: ClusterMembership;
  /** The last entry whose effects the backend has; raft delivers the following ones. */
  readonly appliedIndex: number;
  /** The snapshot that the WAL starts from; 0 if it starts at its beginning. */
  readonly snapshotIndex: number;
  /** Members of the cluster that this one joins, until the WAL lists them. */
  readonly known?: readonly Member[];
  /** Whether this start has created a cluster of one member, for which no peer could be asked. */
  readonly hasBootstrappedAlone?: boolean;
}

/** The settings of every start. */
export interface StateOptions {
  readonly wal?: WalOptions | undefined;
  /** Must be the same on all members. */
  readonly learnersMax?: number | undefined;
}

export interface FoundingOptions extends StateOptions {
  readonly members: readonly InitialMember[];
  readonly name: string;
  readonly token: string;
  /** Replaces the ID that follows from the members and the token. */
  readonly clusterId?: bigint;
}

/** The identity of a member that joins a running cluster, and the members it knows there. */
export interface Joining {
  readonly identity: Identity;
  readonly members: readonly Member[];
}

/** Writes the first log of a new cluster. */
export function foundMember(
  disk: Disk,
  paths: DataPaths,
  backend: Backend,
  options: FoundingOptions,
): MemberState {
  const { members, name, token, clusterId } = options;
  const { hardState, entries, identity: derived } = bootstrapCluster(members, name, token);
  const identity = { ...derived, clusterId: clusterId ?? derived.clusterId };
  if (backend.boundary.consistentIndex > 0) throw withoutLog(paths);
  const wal = createLog(disk, paths, identity, { ...options.wal, first: { hardState, entries } });
  const storage = new MemoryStorage();
  storage.append(entries);
  storage.setHardState(hardState);
  const membership = new ClusterMembership(backend, options.learnersMax);
  const state = { identity, wal, storage, membership, appliedIndex: 0, snapshotIndex: 0 };
  return { ...state, hasBootstrappedAlone: members.length === 1 };
}

/** Writes the empty log of a joining member: the leader sends it everything. */
export function joinMember(
  disk: Disk,
  paths: DataPaths,
  backend: Backend,
  joining: Joining,
  options: StateOptions = {},
): MemberState {
  if (backend.boundary.consistentIndex > 0) throw withoutLog(paths);
  const { identity, members } = joining;
  const wal = createLog(disk, paths, identity, options.wal);
  const storage = new MemoryStorage();
  const membership = new ClusterMembership(backend, options.learnersMax);
  return { identity, wal, storage, membership, appliedIndex: 0, snapshotIndex: 0, known: members };
}

/** The new log replaces its directory, which must be empty. */
function createLog(
  disk: Disk,
  paths: DataPaths,
  identity: Identity,
  options: WalCreateOptions = {},
): Wal {
  const names = disk.list(paths.wal);
  if (names.length > 0) {
    throw new DataDirError(
      `${paths.wal} has no WAL, but other files (${names.slice(0, 3).join(", ")}); set ` +
        "--wal-dir to an empty or new directory",
    );
  }
  try {
    return Wal.create(disk, paths.wal, encodeMetadata(identity), options);
  } catch (cause) {
    // A mounted file system cannot be renamed, so it stays.
    if (!(cause instanceof DiskError) || cause.operation !== "rename") throw cause;
    throw new DataDirError(
      `cannot replace ${paths.wal} by the new WAL (${cause.code ?? cause.message}); set ` +
        "--wal-dir to a subdirectory of it, which need not exist",
      { cause },
    );
  }
}

/** The snapshot that a member starts from; index 0 is the WAL's beginning. */
export function logStart(disk: Disk, { wal }: DataPaths): SnapshotMark {
  const { index, term } = lastValidSnapshot(disk, wal) ?? { index: 0, term: 0 };
  return { index, term };
}

/** A WAL opened after a snapshot. */
export interface OpenedLog extends OpenedWal {
  readonly start: SnapshotMark;
}

interface LogPlace {
  readonly start: SnapshotMark;
  readonly consistentIndex: number;
  /** An operator has asked for a start, even without synced records that the disk has lost. */
  readonly mayLoseEnd?: boolean;
}

/**
 * Opens the WAL for a store that has applied everything up to `consistentIndex`. Refuses a WAL that
 * does not fit with a `DataDirError`, and leaves it unchanged.
 */
export function openLog(
  disk: Disk,
  paths: DataPaths,
  place: LogPlace,
  logger: Logger,
  walOptions?: WalOptions,
): OpenedLog {
  const { start, consistentIndex } = place;
  tellStrayFiles(disk, paths, logger);
  const accept: AcceptLog = ({ hardState, entries }, loss) => {
    const last = start.index + entries.length;
    const misplaced =
      checkPosition(paths, consistentIndex, start.index, last) ??
      checkEnd(paths, Math.max(hardState.commit, start.index), last);
    if (misplaced !== undefined) throw misplaced;
    if (loss === undefined) return;
    const isCopy = isSyncedEndCopied(disk, paths.wal);
    if (!isCopy && place.mayLoseEnd !== true) throw loss;
    const text = isCopy
      ? "the WAL was copied while its member ran; writes from the time of the copy on are missing"
      : "the WAL has lost its end; acknowledged writes may be missing";
    logger.log("warn", CALLER, text, { path: loss.file, offset: loss.offset, error: loss.problem });
  };
  const options = { ...walOptions, heldIndex: consistentIndex, accept };
  const opened = Wal.open(disk, paths.wal, start, options);
  if (opened.repaired !== undefined) {
    logger.log(
      "warn",
      CALLER,
      "truncated an incomplete record that a crash left at the end of the WAL",
      {
        ...opened.repaired,
      },
    );
  }
  return { ...opened, start };
}

/** The starting state of an existing member, with its WAL open and its store. */
export function stateOf(
  disk: Disk,
  paths: DataPaths,
  opened: OpenedLog,
  backend: Backend,
  { logger, learnersMax }: StateOptions & { readonly logger: Logger },
): MemberState {
  const { start } = opened;
  const appliedIndex = backend.boundary.consistentIndex;
  const membership = new ClusterMembership(backend, learnersMax);
  const storage = storageOf(start, membership);
  storage.append(opened.entries);
  const known = Math.max(opened.hardState.commit, start.index);
  checkSnapshotFiles(disk, paths, start, logger);
  // The commit index is not synced separately, so it may be lower than the applied index.
  const commit = Math.max(known, appliedIndex);
  const hardState: HardState = { ...opened.hardState, commit };
  storage.setHardState(hardState);
  const identity = decodeMetadata(opened.metadata);
  logger.log("info", CALLER, "restarting local member", {
    "cluster-id": formatId(identity.clusterId),
    "local-member-id": formatId(identity.memberId),
    "commit-index": commit,
  });
  const { enabled, targetVersion } = membership.downgrade;
  if (enabled) {
    logger.log("info", CALLER, "cluster is downgrading to target version", {
      "target-cluster-version": targetVersion,
      "current-server-version": ETCD_VERSION,
    });
  }
  const { wal } = opened;
  return { identity, wal, storage, membership, appliedIndex, snapshotIndex: start.index };
}

/** Refuses a store whose versions this program does not support. */
export function checkVersions(
  paths: DataPaths,
  backend: Pick<Backend, "get" | "boundary">,
  logger: Logger,
): void {
  const tooOld = tooOldFor(storedClusterVersion(backend));
  if (tooOld !== undefined) throw new DataDirError(`the store ${paths.store}: ${tooOld}`);
  const version = storageVersionOf(backend);
  if (version === undefined) {
    const text = "Failed to detect storage schema version. Please wait till wal snapshot before ";
    logger.log("warn", CALLER, `${text}upgrading cluster.`);
    return;
  }
  const problem = unsupportedVersion(version);
  if (problem === undefined) return;
  throw new DataDirError(
    `the store ${paths.store} has storage version ${wholeText(version)}: ${problem}; start ` +
      "the etcd version that wrote it, or migrate it to an older version with etcdutl migrate",
  );
}

function storageOf(
  start: { readonly index: number; readonly term: number },
  membership: ClusterMembership,
): MemoryStorage {
  const storage = new MemoryStorage();
  const confState = confStateOf(membership.members());
  if (start.index > 0) {
    storage.applySnapshot({
      data: EMPTY_BYTES,
      metadata: { confState, index: start.index, term: start.term },
    });
  } else storage.setConfState(confState);
  return storage;
}
