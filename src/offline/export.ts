// SPDX-License-Identifier: Apache-2.0

import { join, resolve } from "node:path";
import type { Disk } from "../base/contracts/disk.ts";
import { OperatingError } from "../base/operating-error.ts";
import { QUOTA_BYTES_DEFAULT } from "../core/quota/index.ts";
import { Wal } from "../core/wal/index.ts";
import { describeFailure, type Spelling } from "../member/conversion/describe-failure.ts";
import { StoppedError } from "../member/conversion/work-thread.ts";
import {
  choiceText,
  type DataPaths,
  dataPaths,
  OUTVOTED_TEXT,
  readMemberFiles,
} from "../member/index.ts";
import { lockMemberDirectory } from "../platform/data-directory-lock.ts";
import { type BuildHooks, buildInWorker } from "./build/build-in-worker.ts";
import { membersIn } from "./build/store-database.ts";
import type { StorageVersion } from "./build/version-edits.ts";
import { requireOneState } from "./one-state.ts";
import { isEmptyOrAbsent, type RestoreRequest, restoreSnapshot } from "./restore.ts";
import { UnfinishedDirectory } from "./unfinished-directory.ts";

/** An export as requested by the user; paths unchanged. */
export interface ExportRequest {
  readonly dataDir: string;
  /** Empty for the usual place in the data directory. */
  readonly walDir: string;
  readonly target: string;
  readonly storageVersion: StorageVersion;
  /** All members are stopped, and are exported for the same version. */
  readonly isWholeCluster?: boolean;
  /** The WAL is lost: creates a new one for the state of the store. */
  readonly isWithoutLog?: boolean;
}

/** The default of servers and restores. */
const TOKEN = "etcd-cluster";

/**
 * Creates an etcd data directory from a stopped member. It gets its name when it is complete and
 * durable; the member's own files are unchanged. Rejects with an `OperatingError` on failure, or with
 * a `StoppedError` when aborted; either leaves no files.
 */
export async function exportMember(
  disk: Disk,
  request: ExportRequest,
  hooks: BuildHooks,
): Promise<void> {
  const target = resolve(request.target);
  const walDir = request.walDir === "" ? undefined : request.walDir;
  const from = dataPaths(request.dataDir, walDir);
  const spelling: Spelling = [
    [target, request.target],
    [from.data, request.dataDir],
    ...(walDir === undefined ? [] : [[from.wal, walDir] as const]),
  ];
  try {
    if (!isEmptyOrAbsent(disk, target)) {
      throw new OperatingError(
        `${request.target} already exists and is not empty; set --to to another directory`,
      );
    }
    checkSource(disk, from, request);
    if (request.isWithoutLog) return await exportStore(disk, request, from, hooks);
    const { member: memberDirectory, wal: walDirectory } = from;
    const lock = await lockMemberDirectory({ memberDirectory, walDirectory });
    try {
      await build(disk, { ...request, target }, from, spelling, hooks);
    } finally {
      await lock.release();
    }
  } catch (cause) {
    if (cause instanceof StoppedError) throw cause;
    throw describeFailure(cause, spelling);
  }
}

/** etcd counts its whole file, so an export can exceed the quota that the same data met in etcdx. */
export function quotaWarning(disk: Disk, target: string): string | undefined {
  const bytes = disk.stat(dataPaths(target, undefined).goDatabase)?.size ?? 0;
  if (bytes < QUOTA_BYTES_DEFAULT) return undefined;
  return (
    `the database fills etcd's default quota: start etcd with --quota-backend-bytes well above ${bytes}, ` +
    "or it raises NOSPACE, which stops the writes of the whole cluster"
  );
}

/** Refuses other directories before anything is changed. */
function checkSource(disk: Disk, from: DataPaths, { dataDir, isWithoutLog }: ExportRequest): void {
  if (disk.stat(from.data)?.isDirectory !== true) {
    throw new OperatingError(
      `${dataDir} is not a directory; set --data-dir to the data directory of a member`,
    );
  }
  if (disk.stat(from.storeFile) === undefined) {
    const isGo = disk.stat(from.goDatabase) !== undefined;
    throw new OperatingError(
      isGo
        ? `${dataDir} is already a data directory of Go etcd: ` +
            `${join(dataDir, "member/snap/db")}`
        : `${dataDir} has no store of etcdx (${join(dataDir, "member/snap/store.lmdb")})`,
    );
  }
  requireOneState(disk, from);
  // etcd would serve them.
  if (readMemberFiles(disk, from).corruption?.kind === "contradicted")
    throw new OperatingError(`the keys in ${dataDir} ${OUTVOTED_TEXT}; ${choiceText(dataDir)}`);
  if (isWithoutLog || Wal.exists(disk, from.wal)) return;
  throw new OperatingError(
    `no WAL in ${from.wal}; set --wal-dir as for the server or, if the WAL is lost, ` +
      "--without-log",
  );
}

/** For a single member: it founds its cluster again, with its previous name and URLs. */
async function exportStore(
  disk: Disk,
  { target, storageVersion }: ExportRequest,
  { store, storeFile }: DataPaths,
  hooks: BuildHooks,
): Promise<void> {
  const [member, ...others] = membersIn(disk, storeFile);
  if (member === undefined || others.length > 0) {
    throw new OperatingError(
      `the store lists ${member === undefined ? 0 : others.length + 1} members, and only the ` +
        "WAL tells which one it belongs to: remove the member from its cluster and add it " +
        `again, or start a new cluster with snapshot restore ${store} --skip-hash-check for ` +
        "each member",
    );
  }
  const name = member.name || "default";
  const request: RestoreRequest = {
    snapshot: store,
    dataDir: target,
    walDir: "",
    format: "go",
    name,
    token: TOKEN,
    initialCluster: member.peerUrls.map((url) => `${name}=${url}`).join(),
    advertisePeerUrls: member.peerUrls.join(),
    skipsHashCheck: true,
    bumpRevision: 0,
    storageVersion,
  };
  await restoreSnapshot(disk, request, [{ name, peerUrls: member.peerUrls }], hooks);
}

async function build(
  disk: Disk,
  { target, storageVersion, isWholeCluster }: ExportRequest,
  from: DataPaths,
  spelling: Spelling,
  hooks: BuildHooks,
): Promise<void> {
  const beside = await UnfinishedDirectory.open(disk, target);
  try {
    const paths = dataPaths(beside.path, undefined);
    await buildInWorker(
      { kind: "export", spelling, from, paths, storageVersion, isWholeCluster },
      hooks,
    );
    beside.place();
  } finally {
    await beside.close();
  }
}
