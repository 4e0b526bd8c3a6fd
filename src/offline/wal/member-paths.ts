// SPDX-License-Identifier: Apache-2.0

import { dirname, join, resolve } from "node:path";
import type { Disk } from "../../base/contracts/disk.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { listSegments, type SegmentName } from "../../core/wal/index.ts";
import { findLockHolder } from "../../platform/file-lock.ts";
import { findForeignLock } from "../../platform/foreign-lock.ts";
import { attempt } from "../disk-problem.ts";

/** The paths of a member's files, all absolute. */
export interface MemberPaths {
  /** Undefined if only a WAL was given, and its member is unknown. */
  readonly member: string | undefined;
  readonly wal: string;
  readonly snap: string | undefined;
}

/**
 * The paths for a given data directory, log directory, or both. Throws an `OperatingError` if neither
 * is given or the directory is missing.
 */
export function memberPaths(disk: Disk, dataDir: string, walDir: string): MemberPaths {
  if (dataDir === "" && walDir === "") {
    throw new OperatingError(
      "set --data-dir to the data directory, or --wal-dir to the WAL directory",
    );
  }
  if (dataDir !== "") {
    requireDirectory(disk, resolve(dataDir), "a data directory");
    const member = join(resolve(dataDir), "member");
    const wal = walDir === "" ? join(member, "wal") : resolve(walDir);
    return { member, wal, snap: join(member, "snap") };
  }
  const wal = resolve(walDir);
  const parent = dirname(wal);
  const snap = join(parent, "snap");
  // As in every data directory without a separate log directory.
  const isMember = attempt(() => disk.stat(snap))?.isDirectory === true;
  return isMember ? { member: parent, wal, snap } : { member: undefined, wal, snap: undefined };
}

/** The segments of the WAL. Throws an `OperatingError` if there are none. */
export function segmentsIn(disk: Disk, wal: string): readonly SegmentName[] {
  requireDirectory(disk, wal, "a WAL directory");
  const segments = attempt(() => listSegments(disk, wal));
  if (segments.length > 0) return segments;
  throw new OperatingError(
    `no WAL in ${wal}: there are no files named <sequence>-<index>.wal; set --wal-dir to the ` +
      "WAL directory, or restore the data directory from a copy",
  );
}

export function requireDirectory(disk: Disk, path: string, what: string): void {
  const stat = attempt(() => disk.stat(path));
  if (stat === undefined)
    throw new OperatingError(`${path} does not exist; use the path of ${what}`);
  if (!stat.isDirectory) throw new OperatingError(`${path} is a file; use the path of ${what}`);
}

/** Refuses if a process is using the directory, because files are changing. Changes nothing. */
export async function refuseRunning(places: MemberPaths, segments: readonly SegmentName[]) {
  const { member, wal, snap } = places;
  const own = member === undefined ? undefined : await findLockHolder(member);
  if (own !== undefined) throw held(member ?? wal, own);
  const files = segments.map(({ name }) => join(wal, name));
  const database = snap === undefined ? [] : [join(snap, "db")];
  const foreign = findForeignLock([...database, ...files]);
  if (foreign !== undefined) throw held(foreign.path, foreign.holder);
}

function held(path: string, holder: string): OperatingError {
  return new OperatingError(
    `${path} is in use by ${holder}, and its writes would look like corruption; stop that ` +
      "process first, or use a copy of the directory",
  );
}
