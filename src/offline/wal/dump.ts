// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import type { Disk } from "../../base/contracts/disk.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { checkSequence, FIX_CORRUPTION, visitSegment, WalError } from "../../core/wal/index.ts";
import { attempt } from "../disk-problem.ts";
import { passes, type WalFilter } from "./filter.ts";
import { memberPaths, segmentsIn } from "./member-paths.ts";
import { type DumpedRecord, dumpedRecord, type RecordPosition } from "./record.ts";

export interface WalDumpOptions {
  readonly disk: Disk;
  readonly dataDir: string;
  readonly walDir: string;
  readonly filter: WalFilter;
}

export interface WalDumpOutput {
  /** A record that passes the filter; valid only during the call. */
  record(place: RecordPosition, record: DumpedRecord): void;
  /** The last record is incomplete, as after a crash. */
  torn(place: RecordPosition, problem: string, remedy: string): void;
}

/**
 * Passes on the records of a WAL in order, one at a time. Throws an `OperatingError` at corruption, after
 * all earlier records. A member may be writing to the WAL: its last record then looks torn.
 */
export function dumpWal(options: WalDumpOptions, output: WalDumpOutput): void {
  const { disk, filter } = options;
  const { wal } = memberPaths(disk, options.dataDir, options.walDir);
  const segments = segmentsIn(disk, wal);
  let crc = 0;
  for (const [at, { name }] of segments.entries()) {
    const file = join(wal, name);
    const isLast = at === segments.length - 1;
    checkOrder(() => checkSequence(wal, segments.slice(Math.max(0, at - 1), at + 1)));
    const end = attempt(() =>
      visitSegment(disk, file, { crc, isLast }, (cursor, number) => {
        const record = dumpedRecord(cursor);
        if (passes(record, filter)) output.record({ file, offset: cursor.offset, number }, record);
      }),
    );
    ({ crc } = end);
    if (end.corruption === undefined && end.records === 0) throw emptySegment(file);
    if (end.corruption === undefined) continue;
    const place = { file, offset: end.corruption.offset ?? end.offset, number: end.records + 1 };
    if (end.corruption.code !== "torn") throw refusal(end.corruption, place.number);
    output.torn(place, end.corruption.problem, end.corruption.fix);
  }
}

function checkOrder(check: () => void): void {
  try {
    check();
  } catch (error) {
    if (!(error instanceof WalError)) throw error;
    throw new OperatingError(`${error.file}: ${error.problem}; ${error.fix}`, { cause: error });
  }
}

/** Even a new segment has its checksum and the member's identity. */
function emptySegment(file: string): OperatingError {
  return new OperatingError(`${file}: the file has no records; ${FIX_CORRUPTION}`);
}

function refusal(corruption: WalError, number: number): OperatingError {
  const at = `${corruption.file} at offset ${corruption.offset ?? 0} (record ${number})`;
  return new OperatingError(`${at}: ${corruption.problem}; ${corruption.fix}`, {
    cause: corruption,
  });
}
