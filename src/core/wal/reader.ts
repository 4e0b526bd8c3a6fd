// SPDX-License-Identifier: Apache-2.0

import type { Disk } from "../../base/contracts/disk.ts";
import { type RecordCursor, SegmentDecoder } from "./decoder.ts";
import { WalError } from "./errors.ts";
import { RecordType, type SegmentName, type SnapshotMark, type SnapshotRecord } from "./format.ts";
import { LogCollector } from "./log-collector.ts";
import { checkSequence, listSegments, segmentsFrom } from "./segments.ts";

const LOG_START: SnapshotMark = { index: 0, term: 0 };

/** Where reading ended, for a writer to continue. */
export interface ReadEnd {
  readonly segments: readonly SegmentName[];
  /** End of the last record in the last segment. */
  readonly offset: number;
  readonly crc: number;
}

function isTorn(error: unknown): error is WalError {
  return error instanceof WalError && error.code === "torn";
}

/**
 * Reads the given segments in order and passes on each record. Returns where it ended; throws a
 * `WalError` at the first corruption. `endsLog`: the last of them is the last of the WAL.
 */
export function readSegments(
  disk: Disk,
  directory: string,
  segments: readonly SegmentName[],
  take: (record: RecordCursor, file: string) => void,
  endsLog = true,
): ReadEnd {
  let crc = 0;
  let offset = 0;
  for (const [at, segment] of segments.entries()) {
    const path = `${directory}/${segment.name}`;
    using file = disk.open(path, "read");
    const isLast = endsLog && at === segments.length - 1;
    const decoder = new SegmentDecoder(file, { crc, isLast });
    for (let record = decoder.next(); record !== undefined; record = decoder.next()) {
      take(record, path);
    }
    ({ crc, offset } = decoder);
  }
  return { segments, offset, crc };
}

export interface CollectedLog {
  readonly log: LogCollector;
  readonly end: ReadEnd;
}

/** Reads the WAL after `start` for a writer, which has to repair a torn tail first. */
export function collectLog(disk: Disk, directory: string, start: SnapshotMark): CollectedLog {
  const log = new LogCollector(start);
  const segments = segmentsFrom(disk, directory, start.index);
  const end = readSegments(disk, directory, segments, (record, file) => log.add(record, file));
  if (!log.startMatched) throw snapshotNotFound(directory, start);
  return { log, end };
}

function snapshotNotFound(directory: string, start: SnapshotMark): WalError {
  return new WalError(
    "snapshot-not-found",
    { file: directory },
    {
      problem: `there is no record of the snapshot at index ${start.index}, term ${start.term}`,
      fix: "start from a snapshot that is recorded in the WAL",
    },
  );
}

/**
 * Reads the WAL after `start` without changing it, for tools. A torn tail ends the WAL without an
 * error.
 */
export function readLog(
  disk: Disk,
  directory: string,
  start: SnapshotMark = LOG_START,
): LogCollector {
  const log = new LogCollector(start);
  readAll(disk, directory, segmentsFrom(disk, directory, start.index), log);
  if (!log.startMatched) throw snapshotNotFound(directory, start);
  return log;
}

function readAll(
  disk: Disk,
  directory: string,
  segments: readonly SegmentName[],
  log: LogCollector,
): void {
  try {
    readSegments(disk, directory, segments, (record, file) => log.add(record, file));
  } catch (error) {
    if (!isTorn(error)) throw error;
  }
}

/** The metadata at the start of the first segment; undefined if that cannot be read. */
export function readMetadata(disk: Disk, directory: string): Uint8Array | undefined {
  const [first] = listSegments(disk, directory);
  if (first === undefined) return undefined;
  const file = disk.open(`${directory}/${first.name}`, "read");
  try {
    const decoder = new SegmentDecoder(file, { crc: 0, isLast: true });
    for (let record = decoder.next(); record !== undefined; record = decoder.next()) {
      const { type, bytes, start, end } = record;
      if (type === RecordType.metadata) return Uint8Array.from(bytes.subarray(start, end));
    }
    return undefined;
  } catch (error) {
    if (error instanceof WalError) return undefined;
    throw error;
  } finally {
    file.close();
  }
}

/**
 * All snapshot records up to the last known commit index, in the order in which they were written.
 * For later ones the snapshot was saved, but the WAL does not confirm it yet.
 */
export function validSnapshotEntries(disk: Disk, directory: string): SnapshotRecord[] {
  const segments = listSegments(disk, directory);
  checkSequence(directory, segments);
  const { snapshots, hardState } = scanStates(disk, directory, segments);
  return snapshots.filter((snapshot) => snapshot.index <= hardState.commit);
}

/**
 * The last of the `validSnapshotEntries`, from which etcd 3.7 starts. Reads the newest segment
 * first and earlier ones only as needed, since each one repeats the hard state.
 */
export function lastValidSnapshot(disk: Disk, directory: string): SnapshotRecord | undefined {
  const segments = listSegments(disk, directory);
  checkSequence(directory, segments);
  let commit = 0;
  for (const segment of segments.toReversed()) {
    const isLast = segment === segments.at(-1);
    const scan = scanStates(disk, directory, [segment], isLast);
    if (isLast) ({ commit } = scan.hardState);
    const found = scan.snapshots.findLast((snapshot) => snapshot.index <= commit);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Collects only snapshots and the hard state: the first entries may already be deleted. */
function scanStates(
  disk: Disk,
  directory: string,
  segments: readonly SegmentName[],
  endsLog = true,
): LogCollector {
  const log = new LogCollector(LOG_START);
  const take = (record: RecordCursor, file: string) => {
    if (record.type !== RecordType.entry) log.add(record, file);
  };
  try {
    readSegments(disk, directory, segments, take, endsLog);
  } catch (error) {
    if (!isTorn(error)) throw error;
  }
  return log;
}
