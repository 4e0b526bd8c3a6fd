// SPDX-License-Identifier: Apache-2.0
//
// What a member uploads to a bucket and deletes from it. All files here are of the member's own log.

import { type Base, byPosition } from "./chains.ts";
import type { Segment } from "./segment.ts";

/** A backup or its record, by its name below the bucket's prefix. */
export interface PlannedFile extends Pick<Base, "index" | "unixMs"> {
  readonly name: string;
  /** Undefined for a backup without a record, which does not count towards `--backup-keep`. */
  readonly memberId: bigint | undefined;
}

export interface BucketState<Local extends PlannedFile> {
  /** The backups in the directory that this member may upload. */
  readonly local: readonly Local[];
  readonly backups: readonly (PlannedFile & { readonly isTruncated: boolean })[];
  /** An empty object that precedes the upload of each backup. */
  readonly records: readonly (PlannedFile & { readonly backup: string })[];
  readonly keep: number;
}

export type BucketPlan = ReturnType<typeof planBucket>;

/** Only complete backups in the bucket let others expire, so the plan is safe while uploads fail. */
export function planBucket<Local extends PlannedFile>(state: BucketState<Local>) {
  const { local, backups, records, keep } = state;
  const stored = backups.filter(({ isTruncated }) => !isTruncated).sort(byPosition);
  const storedNames = new Set(stored.map(({ name }) => name));
  const missing = local.filter(({ name }) => !storedNames.has(name)).sort(byPosition);
  const oldest = oldestKept(stored, keep);
  const oldestAfterUploads = oldestKept([...stored, ...missing], keep);
  const oldRecords = records.filter((record) => precedes(record, oldest));
  const listedNames = new Set(backups.map(({ name }) => name));
  return {
    /** The newest missing backup, unless it would expire immediately. */
    upload: missing.findLast((backup) => !precedes(backup, oldestAfterUploads)),
    newest: stored.at(-1),
    /** Undefined if nothing expires. */
    oldest,
    expired: [...backups.filter((each) => precedes(each, oldest)), ...oldRecords].map(
      ({ name }) => name,
    ),
    /** Expired backups whose upload has begun but never finished. */
    unfinished: oldRecords.map(({ backup }) => backup).filter((name) => !listedNames.has(name)),
  };
}

/** Whether a backup that the plan keeps needs this segment. A bucket has too many to plan them at once. */
export function keepsSegment({ oldest }: BucketPlan, { lastIndex }: Segment): boolean {
  return lastIndex >= (oldest?.index ?? 0);
}

export type MirrorState =
  /** An upload has failed. Retention runs first, since a full bucket accepts nothing until then. */
  | "mayBeFull"
  /** The bucket lacks a backup or the origin's record. Nothing is deleted. */
  | "uploading"
  /** The bucket lacks only older segments that the last comparison has found. Nothing is deleted. */
  | "backfilling"
  /** The bucket has all backups, so the archives are compared, and retention runs. */
  | "comparing";

export interface MirrorProgress {
  /** Whether an upload is failing, and retention has not run for that since the newest local backup. */
  readonly hasNewFailure: boolean;
  readonly lacksBackup: boolean;
  /** Whether older segments await their upload, and the last upload was no backup, which may expire them. */
  readonly hasCurrentBacklog: boolean;
}

/** What a member does next with its bucket. */
export function mirrorState(progress: MirrorProgress): MirrorState {
  if (progress.hasNewFailure) return "mayBeFull";
  if (progress.lacksBackup) return "uploading";
  return progress.hasCurrentBacklog ? "backfilling" : "comparing";
}

function precedes(file: PlannedFile, oldest: PlannedFile | undefined): boolean {
  return oldest !== undefined && byPosition(file, oldest) < 0;
}

/**
 * Several members may upload a backup in each interval, so `keep` counts rounds: runs of backups in
 * which no member occurs twice. For members A, B and C, `AB AB AC AC` is four rounds.
 */
function oldestKept(backups: readonly PlannedFile[], keep: number): PlannedFile | undefined {
  const round = new Set<bigint>();
  let rounds = 1;
  return backups.toSorted(byPosition).findLast(({ memberId }) => {
    if (memberId === undefined) return false;
    if (round.has(memberId)) {
      round.clear();
      rounds++;
    }
    round.add(memberId);
    return rounds >= keep;
  });
}
