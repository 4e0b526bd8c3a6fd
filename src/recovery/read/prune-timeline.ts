// SPDX-License-Identifier: Apache-2.0

import { basename } from "node:path";
import { OperatingError } from "../../base/operating-error.ts";
import { prunableFromMs, type TimelineSpan } from "../../core/archive/index.ts";
import { branchPointRecordName } from "../../member/index.ts";
import { objectRecordIn, positionInName } from "../files/index.ts";
import { type BackupInfo, isTruncated } from "./backups.ts";
import type { Catalog } from "./catalog.ts";

/** What the defaults of `--backup-keep` and `--backup-interval` keep. */
const RETENTION_MS_MIN = 48 * 3_600_000;

/**
 * The paths of a timeline's files, in an order that lets an interrupted deletion be repeated.
 * @param retentionMs by default 48 hours, or as long as the timeline's backups reach back
 * @throws {OperatingError} if the timeline may still be running, or is within its retention period
 */
export function filesToPrune(catalog: Catalog, timeline: string, retentionMs?: number): string[] {
  const { timelines, nowMs } = catalog;
  const span = spanOf(catalog, timeline);
  const keptMs = (span.backupsMs.at(-1) ?? 0) - (span.backupsMs[0] ?? 0);
  const fromMs = prunableFromMs(timelines, span, retentionMs ?? Math.max(keptMs, RETENTION_MS_MIN));
  if (fromMs === undefined)
    throw new OperatingError(
      `timeline ${timeline} is kept: no other timeline has a later backup; --keep deletes only its oldest files`,
    );
  if (nowMs < fromMs)
    throw new OperatingError(
      `timeline ${timeline} is kept until ${new Date(fromMs).toISOString()}: it may still be running, ` +
        "or be the only copy of some writes; see --retention",
    );
  const backups = backupsOf(catalog, timeline).map(({ path }) => path);
  const ownRecords = new Set(backups.map((path) => `${basename(path)}.json`));
  ownRecords.add(branchPointRecordName(timeline));
  const isOwnRecord = (name: string): boolean =>
    ownRecords.has(name) ||
    positionInName(objectRecordIn(name)?.backup ?? "")?.timeline === timeline;
  return [
    ...catalog.segments.filter((each) => each.timeline === timeline).map(({ path }) => path),
    ...backups.reverse(),
    ...catalog.records.filter((path) => isOwnRecord(basename(path))),
  ];
}

/**
 * The paths of a timeline's files that precede its newest `keep` complete backups. Its latest state stays
 * restorable, so it need not have been replaced.
 */
export function filesBeforeNewest(catalog: Catalog, timeline: string, keep: number): string[] {
  spanOf(catalog, timeline);
  const backups = backupsOf(catalog, timeline);
  const indexOf = new Map(catalog.bases.map(({ path, index }) => [path, index]));
  const kept = backups
    .filter((each) => indexOf.has(each.path) && !isTruncated(each))
    .slice(0, keep);
  if (kept.length < keep) return [];
  const firstIndex = Math.min(...kept.map(({ path }) => indexOf.get(path) ?? 0));
  const lastKept = backups.findLastIndex((each) => kept.includes(each));
  // After a step of the clock, a backup with an earlier name can have later writes.
  const older = backups
    .slice(lastKept + 1)
    .map(({ path }) => path)
    .filter((path) => (indexOf.get(path) ?? 0) <= firstIndex);
  const names = new Set(older.map((path) => basename(path)));
  const isOfOlder = (name: string): boolean =>
    names.has(objectRecordIn(name)?.backup ?? basename(name, ".json"));
  // The segment with a backup's last entry shows that the later ones continue it.
  const segments = catalog.segments.filter(
    (each) => each.timeline === timeline && each.lastIndex < firstIndex,
  );
  return [
    ...older.reverse(),
    ...segments.map(({ path }) => path),
    ...catalog.records.filter((path) => isOfOlder(basename(path))),
  ];
}

function spanOf({ location, timelines }: Catalog, timeline: string): TimelineSpan {
  const span = timelines.find((each) => each.timeline === timeline);
  if (span !== undefined) return span;
  throw new OperatingError(
    `${location} has no timeline ${timeline}; snapshot list -w table shows them`,
  );
}

/** The newest first. The timeline of other backups is only inferred. */
function backupsOf({ backups }: Catalog, timeline: string): BackupInfo[] {
  return backups.filter(
    ({ path, record }) => (record ?? positionInName(basename(path)))?.timeline === timeline,
  );
}
