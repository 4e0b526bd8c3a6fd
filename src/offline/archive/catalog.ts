// SPDX-License-Identifier: Apache-2.0
//
// What a backup directory can restore. Needs no key, and reads no segment.

import { basename, resolve } from "node:path";
import type { Disk } from "../../base/contracts/disk.ts";
import { type Base, continues, type Window, windowOf } from "../../core/archive/index.ts";
import { BoltReader } from "../../core/bolt/index.ts";
import { readAppliedEntry, readRevisions } from "../../core/etcd-db/index.ts";
import {
  archiveDirectory,
  listArchive,
  positionInName,
  type SegmentFile,
} from "../../member/index.ts";
import { type BackupInfo, backupsIn } from "../backups.ts";

export interface ChainBase extends Base {
  readonly path: string;
  readonly term: number;
  readonly window: Window;
}

export interface Catalog {
  readonly backups: readonly BackupInfo[];
  /** The readable backups, the newest first. */
  readonly bases: readonly ChainBase[];
  /** Of all clusters, by their first index. */
  readonly segments: readonly SegmentFile[];
}

/** Segments may also be next to the backups, as after a download from a bucket. */
export function readCatalog(
  disk: Disk,
  directory: string,
  backups: readonly BackupInfo[] = backupsIn(disk, directory),
): Catalog {
  const path = resolve(directory);
  const segments = listArchive(disk, path, archiveDirectory(path));
  const bases = backups.flatMap((backup) => {
    if (backup.revision === undefined) return [];
    const { path, unixMs = 0, record } = backup;
    const position = positionInName(basename(path)) ?? positionInFile(disk, backup, segments);
    const base = { ...position, path, unixMs, supersededMs: record?.supersededMs };
    return [{ ...base, window: windowOf(base, segments) }];
  });
  return { backups, bases, segments };
}

/** A snapshot has no cluster ID. Without a record, it is that of the segments of its members. */
function positionInFile(disk: Disk, { path, record }: BackupInfo, segments: Catalog["segments"]) {
  const file = disk.open(resolve(path), "read");
  try {
    const reader = new BoltReader(file);
    const position = databasePosition(reader);
    if (record !== undefined) return { ...position, clusterId: record.clusterId };
    const members = reader.bucket("members");
    const isOfMember = ({ memberId }: SegmentFile): boolean =>
      members?.get(Buffer.from(memberId.toString(16))) !== undefined;
    const following = segments.filter((each) => continues(position, each) && isOfMember(each));
    const [clusterId = 0n, other] = new Set(following.map((each) => each.clusterId));
    return { ...position, clusterId: other === undefined ? clusterId : 0n };
  } finally {
    file.close();
  }
}

export function databasePosition(reader: BoltReader) {
  return { ...readAppliedEntry(reader), revision: readRevisions(reader).current };
}
