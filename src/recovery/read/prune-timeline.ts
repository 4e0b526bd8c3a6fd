// SPDX-License-Identifier: Apache-2.0

import { basename } from "node:path";
import { OperatingError } from "../../base/operating-error.ts";
import { prunableFromMs } from "../../core/archive/index.ts";
import { originRecordName } from "../../member/index.ts";
import { objectRecordIn, positionInName } from "../files/index.ts";
import type { Catalog } from "./catalog.ts";

/** What the defaults of `--backup-keep` and `--backup-interval` keep. */
const RETENTION_MS_MIN = 48 * 3_600_000;

/**
 * The paths of a timeline's files, in an order that lets an interrupted deletion be repeated.
 * @param retentionMs by default 48 hours, or as long as the timeline's backups reach back
 * @throws {OperatingError} if the timeline may still be running, or is within its retention period
 */
export function filesToPrune(catalog: Catalog, timeline: string, retentionMs?: number): string[] {
  const { location, timelines, nowMs } = catalog;
  const span = timelines.find((each) => each.timeline === timeline);
  if (span === undefined)
    throw new OperatingError(
      `${location} has no timeline ${timeline}; snapshot list -w table shows them`,
    );
  const keptMs = (span.backupsMs.at(-1) ?? 0) - (span.backupsMs[0] ?? 0);
  const fromMs = prunableFromMs(timelines, span, retentionMs ?? Math.max(keptMs, RETENTION_MS_MIN));
  if (fromMs === undefined)
    throw new OperatingError(`timeline ${timeline} is kept: no other timeline has a later backup`);
  if (nowMs < fromMs)
    throw new OperatingError(
      `timeline ${timeline} is kept until ${new Date(fromMs).toISOString()}: it may still be running, ` +
        "or be the only copy of some writes; see --retention",
    );
  // The timeline of other backups is only inferred.
  const backups = catalog.backups
    .filter(({ path, record }) => (record ?? positionInName(basename(path)))?.timeline === timeline)
    .map(({ path }) => path);
  const ownRecords = new Set(backups.map((path) => `${basename(path)}.json`));
  ownRecords.add(originRecordName(timeline));
  const isOwnRecord = (name: string): boolean =>
    ownRecords.has(name) ||
    positionInName(objectRecordIn(name)?.backup ?? "")?.timeline === timeline;
  return [
    ...catalog.segments.filter((each) => each.timeline === timeline).map(({ path }) => path),
    ...backups.reverse(),
    ...catalog.records.filter((path) => isOwnRecord(basename(path))),
  ];
}
