// SPDX-License-Identifier: Apache-2.0

import { basename, dirname, join, resolve } from "node:path";
import type { Disk } from "../../base/contracts/disk.ts";
import { OperatingError } from "../../base/operating-error.ts";
import type { BackupRecord } from "../../core/archive/index.ts";
import type { ByteSource } from "../../core/bolt/index.ts";
import {
  backupsAmong,
  backupTime,
  isEncrypted,
  markCovering,
  positionInName,
  readRecord,
  recordsDirectory,
  type SegmentFile,
  snapshotRevision,
  storedHash,
  uncheckedRecord,
} from "../files/index.ts";

export { ENCRYPTED_SUFFIX, isEncrypted } from "../files/index.ts";

/** What a snapshot file, its name and its record say about it. Nothing is verified. */
export interface BackupInfo {
  readonly path: string;
  /** From the name; undefined for other snapshots. */
  readonly unixMs: number | undefined;
  /** Undefined if the file is not a readable database. */
  readonly revision: number | undefined;
  readonly bytes: number;
  readonly sha256: string;
  readonly record: BackupRecord | undefined;
  /** What its member has recorded, also if the file no longer matches that. */
  readonly recorded?: (Partial<BackupRecord> & Pick<BackupRecord, "bytes">) | undefined;
}

/** The files in a backup directory or a bucket. */
export interface Listing {
  /** The markers of Raft snapshots, which are not uploaded to a bucket. */
  readonly snapshots?: readonly SegmentFile[];
  readonly backups: readonly BackupInfo[];
  /** The paths of all files next to the backups, and in their archive. */
  readonly paths: readonly string[];
  /** The paths of the files in `.records`. */
  readonly records: readonly string[];
  readText(path: string): Promise<string>;
  /** Reads a few pages of a backup. */
  inspect<T>(backup: BackupInfo, read: (file: ByteSource) => T): Promise<T>;
}

export function describeBackup(disk: Disk, path: string): BackupInfo {
  const name = basename(path);
  const known = {
    path,
    unixMs: backupTime(name),
    record: readRecord(disk, dirname(resolve(path)), name),
    recorded: uncheckedRecord(disk, dirname(resolve(path)), name),
  };
  if (isEncrypted(name)) {
    const bytes = disk.stat(resolve(path))?.size ?? 0;
    const revision = positionInName(name)?.revision;
    return { ...known, bytes, revision, sha256: known.record?.sha256 ?? "" };
  }
  try {
    using file = disk.open(resolve(path), "read");
    return {
      ...known,
      bytes: file.size(),
      sha256: storedHash(file),
      revision: snapshotRevision(file),
    };
  } catch {
    // One bad file must not hide the others; restoring it names the cause.
    return {
      ...known,
      bytes: disk.stat(resolve(path))?.size ?? 0,
      sha256: "",
      revision: undefined,
    };
  }
}

/** The mark beside a backup in a directory that says that its keys may be wrong, if there is one. */
export function markBeside(disk: Disk, { path, recorded = { bytes: 0 } }: BackupInfo) {
  if (recorded.memberId === undefined) return undefined;
  const records = recordsDirectory(dirname(resolve(path)));
  return markCovering(
    disk.list(records).map((name) => join(records, name)),
    recorded,
  );
}

export function isTruncated({ bytes, recorded }: BackupInfo): boolean {
  return bytes < (recorded?.bytes ?? 0);
}

/** The scheduled backups in a directory, the newest first. */
export function backupsIn(disk: Disk, directory: string): BackupInfo[] {
  if (disk.stat(resolve(directory))?.isDirectory !== true) {
    throw new OperatingError(`${directory} has no backups: it is not a directory`);
  }
  const names = backupsAmong(disk.list(resolve(directory)));
  return names.map((name) => describeBackup(disk, join(directory, name)));
}

/**
 * The newest scheduled backup that was begun by this time. Without a time, it must also have the
 * highest revision: otherwise it is probably that of a cluster which lost its data.
 */
export function newestBackup(
  all: readonly BackupInfo[],
  directory: string,
  untilMs: number,
  advice: string,
): string {
  const chosen = all.find(({ unixMs = 0 }) => unixMs <= untilMs);
  if (chosen === undefined) {
    const oldest = all.at(-1)?.path;
    const what =
      oldest === undefined ? "no backups" : `no backup so old; the first is ${basename(oldest)}`;
    throw new OperatingError(`${directory} has ${what}`);
  }
  const { revision = Number.POSITIVE_INFINITY } = chosen;
  const further = all.find((other) => (other.revision ?? 0) > revision);
  if (further === undefined || Number.isFinite(untilMs)) return chosen.path;
  throw new OperatingError(
    `the newest backup, ${chosen.path}, has revision ${revision}, but ${further.path} has revision ` +
      `${further.revision}: ${advice}; see etcdx util snapshot list ${directory}`,
  );
}

/** The scheduled backups next to a snapshot. */
export function backupsNextTo(disk: Disk, path: string): BackupInfo[] {
  try {
    return backupsIn(disk, dirname(path));
  } catch {
    // A file may be readable in a directory that is not.
    return [];
  }
}
