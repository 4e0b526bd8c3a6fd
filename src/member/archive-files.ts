// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import type { Disk } from "../base/contracts/disk.ts";
import type { Segment } from "../core/archive/index.ts";

const NAME =
  /^etcd-(\d{4}-\d\d-\d\dT)(\d\d)(\d\d)(\d\d\.\d{3}Z)-([0-9a-f]+)-([0-9a-f]+)-(\d+)-(\d+)-(\d+)-([0-9a-f]+)\.seg(?:\.age)?$/;

export interface SegmentFile extends Segment {
  readonly path: string;
}

/** A subdirectory, so that listing the backups stays fast. */
export function archiveDirectory(backupDirectory: string): string {
  return join(backupDirectory, "archive");
}

/** Without the suffix of an encrypted file, so that a decrypted copy has the same name. */
export function archiveSegmentName(segment: Segment): string {
  const { unixMs, clusterId, memberId, firstIndex, lastIndex, revision, fingerprint } = segment;
  const time = new Date(unixMs).toISOString().replaceAll(":", "");
  const ids = `${clusterId.toString(16)}-${memberId.toString(16)}`;
  return `etcd-${time}-${ids}-${firstIndex}-${lastIndex}-${revision}-${fingerprint.toString(16)}.seg`;
}

/** The segments in these directories, by their first index. */
export function listArchive(disk: Disk, ...directories: readonly string[]): SegmentFile[] {
  return directories
    .flatMap((directory) => disk.list(directory).flatMap((name) => parse(directory, name) ?? []))
    .sort((a, b) => a.firstIndex - b.firstIndex);
}

function parse(directory: string, name: string): SegmentFile | undefined {
  const [, day, hours, minutes, seconds, cluster, member, first, last, revision, fingerprint] =
    NAME.exec(name) ?? [];
  const unixMs = Date.parse(`${day}${hours}:${minutes}:${seconds}`);
  if (fingerprint === undefined || Number.isNaN(unixMs)) return undefined;
  return {
    path: join(directory, name),
    unixMs,
    clusterId: BigInt(`0x${cluster}`),
    memberId: BigInt(`0x${member}`),
    firstIndex: Number(first),
    lastIndex: Number(last),
    revision: Number(revision),
    fingerprint: Number.parseInt(fingerprint, 16),
  };
}
