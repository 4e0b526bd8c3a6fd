// SPDX-License-Identifier: Apache-2.0

import { randomBytes } from "node:crypto";
import { basename, dirname, join } from "node:path";
import type { Disk } from "../../base/contracts/disk.ts";
import { silentLogger } from "../../base/contracts/logger.ts";
import { DIRECTORY_MODE, FILE_MODE } from "../../base/file-modes.ts";
import { invariant } from "../../base/invariant.ts";
import { revisionAfterRestore } from "../../base/revision-key.ts";
import { sha1 } from "../../base/sha1.ts";
import { isRecordedTerm, type TimelineId } from "../../core/archive/index.ts";
import { BoltError, BoltReader, type ByteSource } from "../../core/bolt/index.ts";
import {
  EtcdDbError,
  lastRowRevision,
  type RestoreOptions,
  type RestoreOutcome,
  restoreDatabase,
  restoreEdits,
} from "../../core/etcd-db/index.ts";
import { decodeMember, encodeMember, type Member } from "../../core/membership/index.ts";
import { EMPTY_CONF_STATE } from "../../core/raft/index.ts";
import { encodeMembershipV2, Snapshotter } from "../../core/snap/index.ts";
import { restoredClusterId } from "../../core/startup/index.ts";
import { Wal } from "../../core/wal/index.ts";
import { checkHash, checkOutcome } from "../../member/conversion/check-hash.ts";
import { importRows } from "../../member/conversion/index.ts";
import { CountedSource, type ReportProgress } from "../../member/conversion/progress.ts";
import {
  bootstrapCluster,
  branchPointPath,
  type DataPaths,
  encodeMetadata,
  type Founding,
  INITIAL_TERM,
  type InitialMember,
  writeBranchPoint,
  writeRestored,
} from "../../member/index.ts";
import { createSha256 } from "../../platform/sha256.ts";
import { systemClock } from "../../platform/system-clock.ts";
import {
  databasePosition,
  positionInName,
  readRecord,
  snapshotRevision,
  storedHash,
} from "../../recovery/files/index.ts";
import type { ArchiveSource } from "../../recovery/read/choose-timeline.ts";
import type { Replayed } from "../../recovery/read/replay-archive.ts";
import type { Plan } from "../repair/choose-repair.ts";
import type { Salvaged } from "../salvage/salvage-store.ts";
import { stateDigest } from "./state-digest.ts";
import { writeStoreDatabase } from "./store-database.ts";
import type { StorageVersion } from "./version-edits.ts";

/** In the data directory during the build: a member's state with its whole log applied. */
const REPLAYED = "replayed";
/**
 * In the data directory during the build: a store converted to a database, or a decrypted snapshot,
 * from which it is restored.
 */
const STORE_DATABASE = "store.db";

export type DirectoryFormat = "etcdx" | "go";

/** Which IDs and revisions a restored cluster gets. */
export type RestoreHistory =
  /** Those that etcdutl would write. */
  | { readonly kind: "etcdutl" }
  /**
   * A new cluster ID (ADR 126). With `seenRevision`, the highest revision that clients are known to have seen,
   * the clock replaces `bumpRevision`.
   */
  | { readonly kind: "new"; readonly seenRevision?: number | undefined };

/** The complete input of a restore, for a thread. */
export interface RestoreJob {
  /** Absolute path or URL of the snapshot. */
  readonly snapshot: string;
  /** Whether the snapshot is the file of a store of our own instead of a database. */
  readonly isStore: boolean;
  /** What to recover of stopped members, instead of the snapshot. */
  readonly plan?: Plan | undefined;
  /** An archive, to be replayed instead of the snapshot. */
  readonly archive?: ArchiveSource | undefined;
  /** Set if the snapshot is encrypted, compressed, or in a bucket. */
  readonly decryption?:
    | { readonly identities: readonly string[]; readonly checksHash: boolean }
    | undefined;
  /** The oldest etcd that must be able to start with a directory restored from a store. */
  readonly storageVersion: StorageVersion;
  /** Where to build the member's files. These directories are empty or missing. */
  readonly paths: DataPaths;
  readonly format: DirectoryFormat;
  /** The members of the new cluster, and which one this is. */
  readonly members: readonly InitialMember[];
  readonly name: string;
  readonly token: string;
  /** Always set for the format "etcdx", where the hash is checked in parallel. */
  readonly skipsHashCheck: boolean;
  readonly bumpRevision: number;
  readonly keepsHistory?: boolean;
  readonly history: RestoreHistory;
}

/** A step of a restore, for the user. */
export type RestoreNote =
  /** The source was a store, which has applied the WAL up to this entry. */
  | { readonly kind: "rescued"; readonly index: number }
  | ({ readonly kind: "replayed" } & Replayed)
  | ({ readonly kind: "salvaged" } & Salvaged)
  /** The source lists these members, which the restore replaces. */
  | { readonly kind: "trimmed"; readonly members: readonly Member[] }
  /** The revision of the new cluster, or that of its state if the first start bumps it. */
  | { readonly kind: "reached"; readonly revision: number; readonly isBumpedAtStart: boolean }
  | { readonly kind: "raised"; readonly from: number; readonly by: number }
  | { readonly kind: "added"; readonly clusterId: bigint; readonly member: Member };

export interface RestoreReport {
  readonly progress: ReportProgress;
  readonly note: (note: RestoreNote) => void;
}

/** Builds the directories, durable when this resolves. Sources are only read. */
export async function buildRestored(
  disk: Disk,
  job: RestoreJob,
  { progress, note }: RestoreReport,
): Promise<void> {
  const { paths, members, name, token } = job;
  let founding = bootstrapCluster(members, name, token);
  disk.makeDirectory(paths.snap, DIRECTORY_MODE);
  const written = join(paths.data, STORE_DATABASE);
  const { database, salt, keepsHistory, timeline } = await databaseOf(disk, job, written, {
    note,
    progress,
  });
  const file = disk.open(database, "read");
  try {
    const source = new CountedSource(file, passesOf(job), progress);
    const bumped = { ...job, keepsHistory, bumpRevision: bumpOf(job, file) };
    const build = job.format === "go" ? buildGoDatabase : buildStore;
    checkOutcome(await build(disk, paths, source, restoreOptions(bumped, founding)));
    const etcdId = founding.identity.clusterId;
    const clusterId = restoredClusterId(etcdId, sourceOfId(bumped, file, salt), sha1);
    founding = { ...founding, identity: { ...founding.identity, clusterId } };
    if (agreesAtStart(job)) recordForStart(disk, bumped, file, { etcdId, clusterId });
    if (job.format === "etcdx") recordBranchPoint(disk, job, file, timeline);
    tell(file, bumped, founding, note);
  } finally {
    file.close();
    disk.removeTree(written);
  }
  await writeLog(disk, job, founding);
  for (const directory of [paths.snap, paths.member]) disk.syncDirectory(directory);
}

/** The new cluster copies this next to its backups, so that a later restore knows what it continues. */
function recordBranchPoint(
  disk: Disk,
  job: RestoreJob,
  file: ByteSource,
  replayed: TimelineId | undefined,
) {
  const { snapshot, archive, paths } = job;
  const name = basename(snapshot);
  const parent =
    replayed ??
    positionInName(name)?.timeline ??
    readRecord(disk, dirname(snapshot), name)?.timeline;
  const { index, revision } = databasePosition(new BoltReader(file));
  // The parent's files were there before the restore, whatever its clock has shown.
  const endMs = archive?.catalog.timelines.find(({ timeline }) => timeline === parent)?.endMs ?? 0;
  const unixMs = Math.max(systemClock.unixMs(), endMs);
  const branchPoint = {
    cause: "restored",
    timeline: undefined,
    parent,
    index,
    revision,
    unixMs,
  } as const;
  writeBranchPoint(disk, branchPointPath(paths), branchPoint);
}

/** etcd cannot agree on a history, and a single member has nobody to agree with. */
function agreesAtStart({ history, members, format }: RestoreJob): boolean {
  return history.kind === "new" && members.length > 1 && format === "etcdx";
}

function seenRevisionOf({ history }: RestoreJob, file: ByteSource): number | undefined {
  if (history.kind === "etcdutl" || history.seenRevision === undefined) return undefined;
  return Math.max(history.seenRevision, snapshotRevision(file));
}

/** Only a single member can use the clock now: the others must write the same, whenever they are restored. */
function bumpOf(job: RestoreJob, file: ByteSource): number {
  const seen = job.members.length === 1 ? seenRevisionOf(job, file) : undefined;
  if (seen === undefined) return job.bumpRevision;
  return revisionAfterRestore(seen, systemClock.unixMs()) - lastRowRevision(new BoltReader(file));
}

/**
 * What the written cluster ID follows from. Members of etcd and of earlier releases keep that ID, and
 * so reject those that were restored from another state.
 */
function sourceOfId(job: RestoreJob, file: ByteSource, salt: string): string | undefined {
  const { history, members, bumpRevision, keepsHistory } = job;
  if (history.kind === "etcdutl") return undefined;
  if (members.length === 1) return randomHex();
  return [salt, storedHash(file), snapshotRevision(file), bumpRevision, keepsHistory].join(" ");
}

function recordForStart(
  disk: Disk,
  job: RestoreJob,
  file: ByteSource,
  { etcdId, clusterId }: { readonly etcdId: bigint; readonly clusterId: bigint },
): void {
  const reader = new BoltReader(file);
  const seenRevision = seenRevisionOf(job, file);
  const bump = seenRevision === undefined ? job.bumpRevision : "clock";
  writeRestored(disk, job.paths, {
    state: stateDigest(reader, `${etcdId} ${bump} ${job.keepsHistory}`),
    stateRevision: snapshotRevision(file),
    ticket: randomHex(),
    written: { clusterId, revision: lastRowRevision(reader) + job.bumpRevision, tickets: [] },
    seenRevision,
    chosen: undefined,
  });
}

const randomHex = (): string => randomBytes(8).toString("hex");

/** The database to restore: the snapshot itself, or `written`. Rarely used code is loaded on demand. */
async function databaseOf(
  disk: Disk,
  job: RestoreJob,
  written: string,
  { note, progress }: RestoreReport,
) {
  const { snapshot, isStore, plan, archive, decryption, paths, storageVersion } = job;
  const directory = join(paths.data, REPLAYED);
  let { keepsHistory = false } = job;
  let salt = "restored";
  let timeline: TimelineId | undefined;
  if (archive !== undefined) {
    const { replayArchive } = await import("../../recovery/read/replay-archive.ts");
    const { store, replayed } = await replayArchive(disk, archive, directory, progress);
    writeStoreDatabase(disk, store, written, storageVersion);
    note({ kind: "replayed", ...replayed });
    timeline = replayed.timeline;
    // Members that reach one entry from different backups have the same state.
    salt = `replayed to ${replayed.term} ${replayed.index}`;
    // That does not hold for `etcdx backup`, whose entries lack users, roles and the ends of leases.
    const base = archive.catalog.bases.find(({ path }) => path === replayed.backup);
    if (isRecordedTerm(replayed.term)) salt += ` from ${base?.index} ${base?.unixMs}`;
  } else if (plan !== undefined) {
    const { replayPlan } = await import("./replay.ts");
    const { storeFile, salvaged } = await replayPlan(disk, plan, directory);
    writeStoreDatabase(disk, storeFile, written, storageVersion);
    if (salvaged !== undefined) note({ kind: "salvaged", ...salvaged });
    // A read at an earlier revision would skip a lost row, and return the value before it.
    if (salvaged?.hasHistory === false) keepsHistory = false;
  } else if (decryption !== undefined) {
    const { plainSnapshot } = await import("../../recovery/read/decryption.ts");
    await plainSnapshot(disk, snapshot, decryption.identities, written);
    if (decryption.checksHash) await checkHash(disk, written, new AbortController().signal);
  } else if (isStore) {
    note({ kind: "rescued", index: writeStoreDatabase(disk, snapshot, written, storageVersion) });
  } else return { database: snapshot, salt, keepsHistory, timeline };
  disk.removeTree(directory);
  return { database: written, salt, keepsHistory, timeline };
}

/** The changes to the database, in etcd's order. */
function tell(
  source: ByteSource,
  job: RestoreJob,
  { identity, members }: Founding,
  note: RestoreReport["note"],
): void {
  note({ kind: "trimmed", members: membersOf(source) });
  const last = lastRowRevision(new BoltReader(source));
  const isBumpedAtStart = agreesAtStart(job) && seenRevisionOf(job, source) !== undefined;
  const by = isBumpedAtStart ? 0 : job.bumpRevision;
  if (by > 0) note({ kind: "raised", from: last, by });
  note({ kind: "reached", revision: last + by, isBumpedAtStart });
  for (const member of members) {
    note({ kind: "added", clusterId: identity.clusterId, member });
  }
}

function membersOf(source: ByteSource): Member[] {
  const members: Member[] = [];
  try {
    const cursor = new BoltReader(source).bucket("members")?.cursor();
    for (let found = cursor?.first(); cursor !== undefined && found; found = cursor.next())
      members.push(decodeMember(new TextDecoder().decode(cursor.value)));
  } catch {
    // The restore drops these rows, so it must not fail at a damaged one.
  }
  return members;
}

/** How often the snapshot is read; in etcd's format a bump edits the copy in a second pass. */
function passesOf({ format, bumpRevision }: RestoreJob): number {
  return format === "go" && bumpRevision > 0 ? 2 : 1;
}

function restoreOptions(job: RestoreJob, founding: Founding): RestoreOptions {
  const { skipsHashCheck, bumpRevision, keepsHistory = false } = job;
  const members = founding.members.map((member) => ({
    id: member.id,
    json: encodeMember(member),
  }));
  const consistentIndex = founding.entries.length;
  const bump = { bumpRevision, keepsHistory };
  return { createSha256, skipsHashCheck, members, consistentIndex, term: INITIAL_TERM, ...bump };
}

async function buildGoDatabase(
  disk: Disk,
  paths: DataPaths,
  source: ByteSource,
  options: RestoreOptions,
): Promise<RestoreOutcome> {
  const target = disk.open(paths.goDatabase, "create-exclusive", FILE_MODE);
  try {
    return restoreDatabase(source, target, options);
  } catch (cause) {
    // Errors of the copy are errors of the snapshot, and only that file will still exist.
    if (cause instanceof BoltError && cause.file === target.path) {
      throw new BoltError(source.path, cause.page, cause.problem, { cause });
    }
    if (cause instanceof EtcdDbError && cause.file === target.path) {
      throw new EtcdDbError(source.path, cause.bucket, cause.problem, { cause });
    }
    throw cause;
  } finally {
    target.close();
  }
}

async function buildStore(
  disk: Disk,
  paths: DataPaths,
  source: ByteSource,
  options: RestoreOptions,
): Promise<RestoreOutcome> {
  invariant(options.skipsHashCheck, "the hash is checked concurrently, see `checkHash`");
  const reader = new BoltReader(source);
  disk.makeDirectory(paths.store, DIRECTORY_MODE);
  const edits = restoreEdits(reader, options);
  const outside = { clock: systemClock, logger: silentLogger };
  const { consistentIndex, term } = options;
  const rows = { boundary: { consistentIndex, term }, withMembership: true, edits };
  await importRows(disk, paths.store, reader, rows, outside);
  disk.syncDirectory(paths.store);
  return { kind: "restored" };
}

/** The common initial log of all restored members, and a snapshot at its end. */
async function writeLog(disk: Disk, job: RestoreJob, founding: Founding): Promise<void> {
  const { paths } = job;
  const { members, entries, identity } = founding;
  const index = entries.length;
  const voters = members.map((member) => member.id);
  const confState = { ...EMPTY_CONF_STATE, voters };
  const wal = Wal.create(disk, paths.wal, encodeMetadata(identity));
  try {
    // etcd's restore sets the vote to the first member, while a newly founded cluster has none.
    wal.append({ ...founding.hardState, vote: voters[0] ?? founding.hardState.vote }, entries);
    wal.syncNow();
    const data = encodeMembershipV2({ members, removedIds: [], version: undefined });
    const snapshotter = new Snapshotter(disk, paths.snap);
    await snapshotter.save({ data, metadata: { confState, index, term: INITIAL_TERM } });
    wal.saveSnapshot(index, INITIAL_TERM, confState);
    wal.syncNow();
  } finally {
    wal.close();
  }
}
