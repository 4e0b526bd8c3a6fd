// SPDX-License-Identifier: Apache-2.0
//
// What a member uploads to a bucket and deletes from it. All files here are of the member's own log.

import { type Schedule, surplusOf } from "./backups.ts";
import { type Base, byPosition } from "./chains.ts";
import type { Segment } from "./segment.ts";

/** A backup or its record, by its name below the bucket's prefix. */
export interface PlannedFile extends Pick<Base, "index" | "unixMs"> {
  readonly name: string;
  /** Undefined for a backup without a record, which does not count towards `--backup-keep`. */
  readonly memberId: bigint | undefined;
}

export interface BucketState<Local extends PlannedFile> extends Schedule {
  /** The backups in the directory that this member may upload. */
  readonly local: readonly Local[];
  readonly backups: readonly (PlannedFile & { readonly isTruncated: boolean })[];
  /** An empty object that precedes the upload of each backup. */
  readonly records: readonly (PlannedFile & { readonly backup: string })[];
}

export type BucketPlan = ReturnType<typeof planBucket>;

/** Only complete backups in the bucket let others expire, so the plan is safe while uploads fail. */
export function planBucket<Local extends PlannedFile>(state: BucketState<Local>) {
  const { local, backups, records } = state;
  const stored = backups.filter(({ isTruncated }) => !isTruncated).sort(byPosition);
  const storedNames = new Set(stored.map(({ name }) => name));
  const missing = local.filter(({ name }) => !storedNames.has(name)).sort(byPosition);
  const { isFull, expires } = retentionOf(stored, state);
  const kept = stored.filter((backup) => !expires(backup));
  const oldest = isFull ? kept[0] : undefined;
  const afterUploads = retentionOf([...stored, ...missing], state);
  // An upload may only displace older backups. Otherwise two members could replace each other's for ever.
  const isWanted = (backup: Local): boolean => {
    if (afterUploads.expires(backup)) return false;
    const after = retentionOf([...stored, backup], state);
    return [...kept, backup].every((each) => precedes(each, backup) || !after.expires(each));
  };
  const oldRecords = records.filter((record) => expires({ ...record, name: record.backup }));
  const listedNames = new Set(backups.map(({ name }) => name));
  return {
    /** The newest missing backup, unless it would expire immediately. */
    upload: missing.findLast(isWanted),
    newest: stored.at(-1),
    /** Undefined if nothing expires. */
    oldest,
    expired: [...backups.filter(expires), ...oldRecords].map(({ name }) => name),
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
  /** The bucket lacks a backup or the branch point's record. Nothing is deleted. */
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
function retentionOf(backups: readonly PlannedFile[], schedule: Schedule) {
  // Each round is represented by its newest backup.
  const rounds = new Map<PlannedFile, PlannedFile[]>();
  let round: PlannedFile[] | undefined;
  for (const backup of backups.toSorted(byPosition).reverse()) {
    if (backup.memberId === undefined) continue;
    if (round === undefined || round.some(({ memberId }) => memberId === backup.memberId)) {
      round = [];
      rounds.set(backup, round);
    }
    round.push(backup);
  }
  const newest = [...rounds.keys()].reverse();
  const surplus = surplusOf(newest, schedule).flatMap((each) => rounds.get(each) ?? []);
  const names = new Set(surplus.map(({ name }) => name));
  const isFull = rounds.size >= schedule.keep;
  const oldest = isFull ? newest.find(({ name }) => !names.has(name)) : undefined;
  return { isFull, expires: (file: PlannedFile) => names.has(file.name) || precedes(file, oldest) };
}
