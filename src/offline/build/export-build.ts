// SPDX-License-Identifier: Apache-2.0

import { CLUSTER_KEYS, META_KEYS } from "../../api/storage-schema.ts";
import type { Disk } from "../../base/contracts/disk.ts";
import { copyDirectory } from "../../base/copy-directory.ts";
import { DIRECTORY_MODE, FILE_MODE } from "../../base/file-modes.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { decodeRequest } from "../../core/apply/index.ts";
import { type Backend, openLmdbBackend } from "../../core/backend/index.ts";
import { writeDatabase } from "../../core/etcd-db/index.ts";
import { ClusterMembership } from "../../core/membership/index.ts";
import { type ConfState, EMPTY_CONF_STATE, type Entry, EntryType } from "../../core/raft/index.ts";
import { encodeMembershipV2, Snapshotter } from "../../core/snap/index.ts";
import { lastValidSnapshot, readLog, Wal } from "../../core/wal/index.ts";
import { type ExportEdits, exportRows } from "../../member/conversion/index.ts";
import type { ReportProgress } from "../../member/conversion/progress.ts";
import type { DataPaths } from "../../member/index.ts";
import { requireSoundStore } from "../sound-store.ts";
import { atMost, minorOf, type StorageVersion, versionEdits } from "./version-edits.ts";

/** The complete input of an export, for a thread. */
export interface ExportJob {
  /** The exported member. */
  readonly from: DataPaths;
  /** Where to build the files for etcd. These directories are empty or missing. */
  readonly paths: DataPaths;
  /** The oldest etcd that must be able to start with it. */
  readonly storageVersion: StorageVersion;
  /** All members are stopped, and are exported for the same version. */
  readonly isWholeCluster?: boolean | undefined;
}

/** A store's position in the WAL, and the members at that position. */
interface StorePosition {
  readonly index: number;
  readonly term: number;
  readonly confState: ConfState;
}

/**
 * Builds an etcd data directory: log and `.snap` files are copied, the database is written from the
 * store, and a snapshot is recorded at the store's position, so that etcd continues from there. The
 * member must not be running. Durable when this resolves.
 */
export async function buildExported(
  disk: Disk,
  job: ExportJob,
  report: ReportProgress,
): Promise<void> {
  const { from, paths, storageVersion } = job;
  // Reports corruption before creating anything, with the names of the member's own files.
  readLog(disk, from.wal, logStart(disk, from.wal));
  const readBytes = disk.stat(from.storeFile)?.size ?? 0;
  // The amount to write is known once the store is open.
  requireSoundStore(disk, from.storeFile, (done, total) => report(done, 2 * total));
  disk.makeDirectory(paths.snap, DIRECTORY_MODE);
  disk.makeDirectory(paths.wal, DIRECTORY_MODE);
  const backend = await openLmdbBackend(from.store);
  try {
    const membership = new ClusterMembership(backend);
    const { clusterVersion } = membership;
    checkRollback(membership, job);
    const edits = versionEdits(
      {
        storage: backend.getCopy("meta", META_KEYS.storageVersion),
        cluster: backend.getCopy("cluster", CLUSTER_KEYS.version),
      },
      storageVersion,
    );
    writeGoDatabase(disk, paths.goDatabase, backend, edits, (done, total) =>
      report(readBytes + done, readBytes + total),
    );
    copyDirectory(disk, from.wal, paths.wal, /\.wal$/);
    copyDirectory(disk, from.snap, paths.snap, /\.snap$/);
    const { consistentIndex: index, term } = backend.boundary;
    const position = { index, term, confState: confStateOf(membership) };
    const data = encodeMembershipV2({
      members: membership.members(),
      removedIds: membership.removed(),
      version: clusterVersion && atMost(clusterVersion, storageVersion),
    });
    await recordSnapshot(disk, job, position, data);
  } finally {
    await backend.close();
  }
  for (const directory of [paths.wal, paths.snap, paths.member]) disk.syncDirectory(directory);
}

/** etcd 3.5 would start, and crash on the first snapshot that its peers send. */
function checkRollback({ clusterVersion = "", size }: ClusterMembership, job: ExportJob): void {
  if (job.storageVersion !== "3.5" || job.isWholeCluster || size === 1) return;
  if (minorOf(clusterVersion) <= minorOf(job.storageVersion)) return;
  throw new OperatingError(
    `the cluster version is ${clusterVersion}, so etcd 3.5 cannot run with the other members; ` +
      "stop all members, and export each with --whole-cluster",
  );
}

/** The snapshot from which a member would read the WAL. */
function logStart(disk: Disk, wal: string): { readonly index: number; readonly term: number } {
  const { index, term } = lastValidSnapshot(disk, wal) ?? { index: 0, term: 0 };
  return { index, term };
}

function writeGoDatabase(
  disk: Disk,
  path: string,
  backend: Backend,
  edits: ExportEdits,
  report: ReportProgress,
): void {
  const total = backend.sizeInUseBytes();
  const view = backend.pin();
  const file = disk.open(path, "create-exclusive", FILE_MODE);
  try {
    const sink = {
      path,
      write: (bytes: Uint8Array, position: number): void => {
        file.write(bytes, position);
        report(Math.min(position, total), total);
      },
      datasyncNow: (): void => file.datasyncNow(),
    };
    writeDatabase(sink, (writer) => exportRows(view, writer, edits));
  } finally {
    file.close();
    view.close();
  }
}

function confStateOf(membership: ClusterMembership): ConfState {
  const members = membership.members();
  const idsOf = (isLearner: boolean): bigint[] =>
    members.filter((member) => member.isLearner === isLearner).map((member) => member.id);
  return { ...EMPTY_CONF_STATE, voters: idsOf(false), learners: idsOf(true) };
}

/** Makes the copied log begin at the database's position. */
async function recordSnapshot(
  disk: Disk,
  { from, paths, storageVersion }: ExportJob,
  { index, term, confState }: StorePosition,
  data: Uint8Array,
): Promise<void> {
  const start = logStart(disk, paths.wal);
  const { wal, hardState, entries } = Wal.open(disk, paths.wal, start);
  try {
    const last = entries.at(-1)?.index ?? start.index;
    if (index < start.index || index > last) {
      throw new OperatingError(
        `the store ${from.store} ends at entry ${index}, but the WAL ${from.wal} has entries ` +
          `${start.index} to ${last}; restore both from the same backup, or export the store ` +
          "alone with --without-log",
      );
    }
    checkRest(entries, index, storageVersion);
    if (index === 0) return;
    const snapshotter = new Snapshotter(disk, paths.snap);
    await snapshotter.save({ data, metadata: { confState, index, term } });
    // etcd accepts only committed snapshots, and the stored commit index may be too low.
    wal.append({ ...hardState, commit: Math.max(hardState.commit, index) }, []);
    if (index > start.index) wal.saveSnapshot(index, term, confState);
    wal.syncNow();
  } finally {
    wal.close();
  }
}

/** Entries after the store's position are applied by the etcd that starts with the directory. */
function checkRest(entries: readonly Entry[], index: number, limit: StorageVersion): void {
  for (const entry of entries) {
    if (entry.index <= index || entry.type !== EntryType.normal || entry.data.length === 0)
      continue;
    const { request } = decodeRequest(entry.data);
    if (request.kind !== "clusterVersionSet" || minorOf(request.version) <= minorOf(limit))
      continue;
    throw new OperatingError(
      `entry ${entry.index} of the WAL, not yet applied to the store, raises the cluster ` +
        `version to ${request.version}, which etcd ${limit} does not support; start etcdx on ` +
        "the directory, stop it with SIGTERM, and export again",
    );
  }
}
