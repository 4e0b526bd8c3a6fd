// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import { type Disk, DiskError } from "../../base/contracts/disk.ts";
import {
  checkSequence,
  FIX_CORRUPTION,
  lostSyncedRecords,
  type SegmentName,
  type SegmentVisit,
  visitSegment,
  WalError,
} from "../../core/wal/index.ts";
import { attempt, diskCause, diskRemedy } from "../disk-problem.ts";
import type { Findings } from "../finding.ts";
import { WalContinuity } from "./continuity.ts";

/** A record at the end of a WAL that was left incomplete by a crash. */
export interface TornTail {
  readonly file: string;
  readonly offset: number;
  /** The record's number if it were complete. */
  readonly record: number;
  /** From its beginning to the end of the file. */
  readonly bytes: number;
  readonly problem: string;
}

/** The result of reading a whole log. */
export interface WalSurvey {
  readonly directory: string;
  readonly segments: number;
  readonly records: number;
  /** The log's end and its metadata. */
  readonly log: WalContinuity;
  readonly torn: TornTail | undefined;
  /** Whether everything was readable, except for a torn tail. */
  readonly isWhole: boolean;
}

const REMEDY_TORN =
  "unless it was committed, the member truncates it when it starts, as does `wal repair " +
  "--apply`";
const REMEDY_GAP =
  "restore the missing files or the whole data directory from a copy, or replace the member";

/** Reads a WAL from its first segment to its last. Errors go into `findings`. */
export function surveyWal(
  disk: Disk,
  directory: string,
  segments: readonly SegmentName[],
  findings: Findings,
): WalSurvey {
  const log = new WalContinuity(segments[0]?.index ?? 0);
  let crc = 0;
  let records = 0;
  let torn: TornTail | undefined;
  let isWhole = true;
  for (const [at, segment] of segments.entries()) {
    const file = join(directory, segment.name);
    const isLast = at === segments.length - 1;
    if (!followsOn(directory, segments.slice(Math.max(0, at - 1), at + 1), findings)) {
      isWhole = false;
      crc = 0;
      log.loseSight();
    }
    const misnamed = log.segment(segment.index);
    if (misnamed !== undefined) findings.error(file, misnamed, REMEDY_GAP);
    const visit = visitAll(disk, file, { crc, isLast }, log, findings);
    records += visit?.records ?? 0;
    const end = visit === undefined ? undefined : endOf(file, visit, isLast, findings);
    torn = end?.torn;
    crc = visit?.crc ?? 0;
    if (end?.isSound === true && isLast) checkSynced(disk, directory, visit?.offset ?? 0, findings);
    if (end?.isSound === true) continue;
    isWhole = false;
    crc = 0;
    log.loseSight();
  }
  const survey = { directory, segments: segments.length, records, log, torn, isWhole };
  checkBegin(survey, segments[0], findings);
  checkEnd(survey, findings);
  return survey;
}

function followsOn(directory: string, pair: readonly SegmentName[], findings: Findings): boolean {
  try {
    checkSequence(directory, pair);
    return true;
  } catch (error) {
    if (!(error instanceof WalError)) throw error;
    findings.error(error.file, error.problem, REMEDY_GAP);
    return false;
  }
}

function visitAll(
  disk: Disk,
  file: string,
  options: { readonly crc: number; readonly isLast: boolean },
  log: WalContinuity,
  findings: Findings,
): SegmentVisit | undefined {
  try {
    return visitSegment(disk, file, options, (cursor, record) => {
      const problem = log.take(cursor);
      if (problem === undefined) return;
      const { offset } = cursor;
      findings.add({ severity: "error", file, offset, record, problem, remedy: FIX_CORRUPTION });
    });
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    findings.error(file, `cannot read it: ${diskCause(error)}`, diskRemedy(error));
    return undefined;
  }
}

/** Reports how a segment ended; returns whether it allows checks of the next one. */
function endOf(
  file: string,
  visit: SegmentVisit,
  isLast: boolean,
  findings: Findings,
): { readonly isSound: boolean; readonly torn: TornTail | undefined } {
  const { corruption, offset, records, sizeBytes, strayOffset } = visit;
  const record = records + 1;
  if (corruption?.code === "torn") {
    const { problem } = corruption;
    const text = `the last record is incomplete, as after a crash: ${problem}`;
    findings.add({
      severity: "warning",
      file,
      offset,
      record,
      problem: text,
      remedy: REMEDY_TORN,
    });
    return { isSound: true, torn: { file, offset, record, bytes: sizeBytes - offset, problem } };
  }
  if (corruption !== undefined) {
    const { problem, fix } = corruption;
    findings.add({ severity: "error", file, offset, record, problem, remedy: fix });
    return { isSound: false, torn: undefined };
  }
  if (records === 0) {
    const problem = sizeBytes === 0 ? "the file is empty" : "the file has no records";
    findings.error(file, problem, FIX_CORRUPTION);
    return { isSound: false, torn: undefined };
  }
  if (strayOffset !== undefined) tellStray(file, visit, isLast, findings);
  return { isSound: true, torn: undefined };
}

function checkSynced(disk: Disk, directory: string, end: number, findings: Findings): void {
  const loss = attempt(() => lostSyncedRecords(disk, directory, end));
  if (loss !== undefined) findings.error(loss.file, loss.problem, loss.fix);
}

function tellStray(
  file: string,
  { offset, strayOffset }: SegmentVisit,
  isLast: boolean,
  findings: Findings,
): void {
  const problem = `the WAL ends at offset ${offset}, but there is data after it`;
  const remedy = isLast
    ? "it is left from a write that a crash interrupted, and the member clears it when it " +
      "starts; if there was no crash, check the disk and restore the file from a copy"
    : FIX_CORRUPTION;
  const severity = isLast ? "warning" : "error";
  findings.add({ severity, file, offset: strayOffset, problem, remedy });
}

/** A member finds the segment with its snapshot by the segments' names. */
function checkBegin(
  { directory, log, isWhole }: WalSurvey,
  first: SegmentName | undefined,
  findings: Findings,
): void {
  if (!isWhole || first === undefined) return;
  const start = log.snapshots.findLast(({ index }) => index <= log.hardState.commit)?.index ?? 0;
  if (first.index <= start) return;
  const problem =
    `the WAL must reach back to the snapshot at entry ${start}, but its first file is ` +
    `${first.name}`;
  findings.error(directory, problem, REMEDY_GAP);
}

/** Checks of the whole log. */
function checkEnd({ directory, log, isWhole, torn }: WalSurvey, findings: Findings): void {
  if (!isWhole) return;
  const { hardState, lastIndex } = log;
  if (hardState.commit <= lastIndex) return;
  const lost = torn === undefined ? "" : ", so the incomplete record was committed";
  findings.error(
    directory,
    `entry ${hardState.commit} was committed, but the WAL ends at entry ${lastIndex}${lost}`,
    FIX_CORRUPTION,
  );
}
