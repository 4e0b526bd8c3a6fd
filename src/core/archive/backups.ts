// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";

/** Six WAL segments: the five that `--max-wals` keeps, and the next. */
const WAL_RESERVE_BYTES = 6 * 64_000_000;
/** On a small volume, the WAL's reserve is at most this share. */
const WAL_RESERVE_SHARE_MAX = 0.25;
/** Each further member waits this share of the interval before it takes over, and at least this long. */
const TAKEOVER_SHARE = 0.25;
const TAKEOVER_MS_MIN = 10_000;
/** A time further ahead comes from a wrong clock. */
const CLOCK_SKEW_MS_MAX = 60_000;
/** Names have whole seconds, so two scheduled backups can seem this much closer than the interval. */
const ROUNDING_MS = 2000;

/** What a member records about a backup that it saves. */
export interface BackupRecord {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  readonly timeline: string;
  readonly revision: number;
  /** The last Raft entry that it includes. */
  readonly index?: number;
  readonly term?: number;
  /** Of that entry; earlier releases omit it. */
  readonly fingerprint?: number | undefined;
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

/** The backups of a timeline by their position, which 0.2.0 recorded only as a revision. */
export function ownBackups(files: readonly BackupFile[], timeline: string): RecordedBackup[] {
  const isOwn = (file: BackupFile): file is RecordedBackup => file.record?.timeline === timeline;
  return files
    .filter(isOwn)
    .sort(
      (a, b) =>
        a.record.revision - b.record.revision ||
        (a.record.index ?? 0) - (b.record.index ?? 0) ||
        a.unixMs - b.unixMs,
    );
}

/** Free space that backups leave on a volume that also has the store or the WAL. */
export function reserveBytes(volumeBytes: number, storeBytes: number): number {
  // A defragmentation or a Raft snapshot needs a second copy of the store.
  return storeBytes + Math.min(WAL_RESERVE_BYTES, Math.floor(volumeBytes * WAL_RESERVE_SHARE_MAX));
}

/** `--backup-keep` and `--backup-interval`. */
export interface Schedule {
  readonly keep: number;
  readonly intervalMs: number;
}

/**
 * The backups beyond `keep`, of a list that begins with the oldest. These are usually the oldest ones.
 * But each gap of the archive causes an *early* backup, less than an interval after the previous one.
 * Early backups take at most half of the places, and then replace each other.
 */
export function surplusOf<B extends { readonly unixMs: number }>(
  backups: readonly B[],
  { keep, intervalMs }: Schedule,
): B[] {
  const count = backups.length - Math.max(keep, 1);
  if (count <= 0) return [];
  let scheduledMs = -Infinity;
  const early = backups.filter(({ unixMs }) => {
    const isEarly = unixMs >= scheduledMs && unixMs + ROUNDING_MS < scheduledMs + intervalMs;
    if (!isEarly) scheduledMs = unixMs;
    return isEarly;
  });
  const replaced = early.slice(0, -Math.max(Math.floor(keep / 2), 1));
  return [...new Set([...replaced, ...backups])].slice(0, count);
}

/** The backups beyond `keep`, except those that await their upload. */
export function expiredBackups(
  own: readonly RecordedBackup[],
  schedule: Schedule,
  willUpload: (name: string) => boolean,
): RecordedBackup[] {
  const surplus = surplusOf(own, schedule);
  return surplus.filter(({ name, record }) => !(record.isUploadPending && willUpload(name)));
}

/** The backups that may be deleted for space, in order: uploaded ones first, and never the newest. */
export function evictionOrder(own: readonly RecordedBackup[]): RecordedBackup[] {
  return own
    .slice(0, -1)
    .sort((a, b) => Number(a.record.isUploadPending) - Number(b.record.isUploadPending));
}

/**
 * How long ago the last backup was saved, by the monotonic clock. Files and peers have only wall
 * times, so each time is converted once, when it is first seen; one in the future never counts.
 */
export class BackupAge {
  readonly #clock: Clock;
  readonly #skewMs: number;
  #seen = new Set<number>();
  #last = { unixMs: 0, monotonicMs: -Infinity };

  constructor(clock: Clock, intervalMs: number) {
    this.#clock = clock;
    this.#skewMs = Math.min(intervalMs, CLOCK_SKEW_MS_MAX);
  }

  /** Infinite if there is no backup. */
  get ms(): number {
    return this.#clock.monotonicMs() - this.#last.monotonicMs;
  }

  /** The time of the last backup, corrected if the wall clock has stepped since; 0 for none. */
  get unixMs(): number {
    const corrected = Math.max(Math.round(this.#clock.unixMs() - this.ms), 0);
    return Math.abs(corrected - this.#last.unixMs) > this.#skewMs ? corrected : this.#last.unixMs;
  }

  /** @param times of all backups that are known now; 0 for none */
  observe(times: readonly number[]): void {
    for (const unixMs of times.filter((each) => each > 0 && !this.#seen.has(each))) {
      const ageMs = this.#clock.unixMs() - unixMs;
      if (ageMs >= -this.#skewMs)
        this.saved(unixMs, this.#clock.monotonicMs() - Math.max(ageMs, 0));
    }
    this.#seen = new Set(times);
  }

  saved(unixMs: number, monotonicMs: number): void {
    this.#seen.add(unixMs);
    if (monotonicMs > this.#last.monotonicMs) this.#last = { unixMs, monotonicMs };
  }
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
