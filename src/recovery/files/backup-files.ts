// SPDX-License-Identifier: Apache-2.0

import type { DiskFile } from "../../base/contracts/disk.ts";
import { TIMELINE_PATTERN, type TimelineId } from "../../core/archive/index.ts";

const NAME = new RegExp(
  String.raw`^etcd-(\d{4}-\d\d-\d\dT)(\d\d)(\d\d)(\d\d)Z(?:\.db|-(${TIMELINE_PATTERN})-(\d+)-(\d+)-(\d+)\.db(?:\.age)?)$`,
);

export const ENCRYPTED_SUFFIX = ".age";

/** What the name of an encrypted or uploaded backup says, so that it can be chosen without reading it. */
export interface BackupPosition {
  readonly timeline: TimelineId;
  readonly term: number;
  readonly index: number;
  readonly revision: number;
}

/** The file of a backup that was begun at this time, such as `etcd-2027-01-31T235959Z.db`. */
export function backupName(unixMs: number): string {
  const time = new Date(unixMs).toISOString().slice(0, 19).replaceAll(":", "");
  return `etcd-${time}Z.db`;
}

/** Without the suffix of an encrypted file. */
export function backupNameWith(position: BackupPosition, unixMs: number): string {
  const { timeline, term, index, revision } = position;
  return backupName(unixMs).replace(/\.db$/, `-${timeline}-${term}-${index}-${revision}.db`);
}

/** Undefined for a name of `backupName`, and for other files. */
export function positionInName(name: string): BackupPosition | undefined {
  const [timeline, ...numbers] = NAME.exec(name)?.slice(5) ?? [];
  if (timeline === undefined) return undefined;
  const [term = 0, index = 0, revision = 0] = numbers.map(Number);
  return { timeline, term, index, revision };
}

export function isEncrypted(path: string): boolean {
  return path.endsWith(ENCRYPTED_SUFFIX);
}

/** When a backup was begun, by the name of its file; undefined for other files. */
export function backupTime(name: string): number | undefined {
  const parts = NAME.exec(name);
  if (parts === null) return undefined;
  const [, day, hours, minutes, seconds] = parts;
  const unixMs = Date.parse(`${day}${hours}:${minutes}:${seconds}Z`);
  return Number.isNaN(unixMs) ? undefined : unixMs;
}

/** The backups among the files of a directory, the newest first. */
export function backupsAmong(names: readonly string[]): readonly string[] {
  return names
    .filter((name) => backupTime(name) !== undefined)
    .sort()
    .reverse();
}

/**
 * The record of a backup in a bucket: an empty object below `.records` whose name says everything,
 * because members may list objects but not read them.
 */
export interface ObjectRecord {
  /** The name of the backup's object. */
  readonly backup: string;
  readonly memberId: bigint;
  /** Of the backup's last entry. */
  readonly fingerprint: number;
  readonly bytes: number;
}

export function objectRecordName({ backup, memberId, fingerprint, bytes }: ObjectRecord): string {
  const suffix = isEncrypted(backup) ? "encrypted" : "plain";
  const facts = `${memberId.toString(16)}-${fingerprint.toString(16)}-${bytes}`;
  return backup.replace(/\.db(\.age)?$/, `_${facts}.${suffix}`);
}

/** Undefined for other names. */
export function objectRecordIn(name: string): ObjectRecord | undefined {
  const [, stem, member, fingerprint = "", bytes, suffix] =
    /^(.+)_([0-9a-f]+)-([0-9a-f]+)-(\d+)\.(plain|encrypted)$/.exec(name) ?? [];
  const backup = `${stem}.db${suffix === "plain" ? "" : ENCRYPTED_SUFFIX}`;
  if (positionInName(backup) === undefined) return undefined;
  const memberId = BigInt(`0x${member}`);
  return { backup, memberId, fingerprint: Number.parseInt(fingerprint, 16), bytes: Number(bytes) };
}

const AGE_MAGIC = Buffer.from("age-encryption.org/");

export function isEncryptedFile(file: Pick<DiskFile, "read">): boolean {
  return AGE_MAGIC.equals(file.read(0, AGE_MAGIC.length));
}
