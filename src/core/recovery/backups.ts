// SPDX-License-Identifier: Apache-2.0

/** Six WAL segments: the five that `--max-wals` keeps, and the next. */
const WAL_RESERVE_BYTES = 6 * 64_000_000;
/** On a small volume, the WAL's reserve is at most this share. */
const WAL_RESERVE_SHARE_MAX = 0.25;
/** Each further member waits this share of the interval before it takes over, and at least this long. */
const TAKEOVER_SHARE = 0.25;
const TAKEOVER_MS_MIN = 10_000;
/** A time further ahead comes from a wrong clock. */
const CLOCK_SKEW_MS_MAX = 60_000;

/** What a member records about a backup that it saves. */
export interface BackupRecord {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  readonly timeline: string;
  readonly revision: number;
  /** The last Raft entry that it includes. */
  readonly index?: number;
  readonly term?: number;
  readonly bytes: number;
  /** The hash at the end of the file, or of the whole file if it is encrypted, in hex. */
  readonly sha256: string;
  /** Whether `--backup-command` has yet to succeed for it. */
  readonly isUploadPending: boolean;
  /** Set by 0.2.0 for an earlier timeline with the same cluster ID. */
  readonly isSuperseded: boolean;
}

export interface BackupFile {
  readonly name: string;
  readonly unixMs: number;
  /** Undefined for files of earlier releases, and for those that someone else put there. */
  readonly record: BackupRecord | undefined;
}

export type RecordedBackup = BackupFile & { readonly record: BackupRecord };

/** The backups of a timeline, oldest first. Revisions order them even if a clock was wrong. */
export function ownBackups(files: readonly BackupFile[], timeline: string): RecordedBackup[] {
  const isOwn = (file: BackupFile): file is RecordedBackup => file.record?.timeline === timeline;
  return files
    .filter(isOwn)
    .sort((a, b) => a.record.revision - b.record.revision || a.unixMs - b.unixMs);
}

/** Free space that backups leave on a volume that also has the store or the WAL. */
export function reserveBytes(volumeBytes: number, storeBytes: number): number {
  // A defragmentation or a Raft snapshot needs a second copy of the store.
  return storeBytes + Math.min(WAL_RESERVE_BYTES, Math.floor(volumeBytes * WAL_RESERVE_SHARE_MAX));
}

/** The backups beyond `keep`, except those that await their upload. */
export function expiredBackups(
  own: readonly RecordedBackup[],
  keep: number,
  willUpload: (name: string) => boolean,
): RecordedBackup[] {
  const surplus = own.slice(0, Math.max(own.length - Math.max(keep, 1), 0));
  return surplus.filter(({ name, record }) => !(record.isUploadPending && willUpload(name)));
}

/**
 * The backups that a bucket no longer keeps. Several members may upload one each per interval, so
 * it keeps as long a time as a directory does.
 */
export function expiredUploads<B extends { readonly unixMs: number }>(
  oldestFirst: readonly B[],
  keep: number,
  intervalMs: number,
): B[] {
  const untilMs = (oldestFirst.at(-1)?.unixMs ?? 0) - keep * intervalMs;
  const surplus = oldestFirst.slice(0, Math.max(oldestFirst.length - keep, 0));
  return surplus.filter(({ unixMs }) => unixMs <= untilMs);
}

/** The backups that may be deleted for space, in order: uploaded ones first, and never the newest. */
export function evictionOrder(own: readonly RecordedBackup[]): RecordedBackup[] {
  return own
    .slice(0, -1)
    .sort((a, b) => Number(a.record.isUploadPending) - Number(b.record.isUploadPending));
}

/** The latest of these backup times that is not in the future; 0 if there is none. */
export function latestBackupMs(
  times: readonly number[],
  nowMs: number,
  intervalMs: number,
): number {
  const latestMs = nowMs + Math.min(intervalMs, CLOCK_SKEW_MS_MAX);
  return times.reduce((latest, ms) => (ms <= latestMs ? Math.max(latest, ms) : latest), 0);
}

/** A member that has `--backup-dir` and responds. */
export interface BackupMember {
  readonly id: bigint;
  readonly isFailing: boolean;
}

/**
 * How long a backup must have been due before this member saves it. All members compute one order:
 * followers by ID, then the leader, then those whose backups fail.
 */
export function backupDelayMs(
  own: BackupMember,
  others: readonly BackupMember[],
  leaderId: bigint,
  intervalMs: number,
): number {
  const classOf = ({ id, isFailing }: BackupMember): number =>
    (isFailing ? 2 : 0) + (id === leaderId ? 1 : 0);
  const before = others.filter(
    (other) =>
      classOf(other) < classOf(own) || (classOf(other) === classOf(own) && other.id < own.id),
  );
  return before.length * Math.max(intervalMs * TAKEOVER_SHARE, TAKEOVER_MS_MIN);
}
