// SPDX-License-Identifier: Apache-2.0

import { readdirSync, readFileSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { systemErrorText } from "../../base/system-error.ts";
import {
  type AuditRecord,
  lastNumberName,
  parseRecord,
  rotatedNumber,
  rotatedNumbers,
} from "../../core/audit/index.ts";
import { AuditFileError, linesOf } from "./lines.ts";

/** No record is nearly as long. */
const LINE_LENGTH_MAX = 1024 * 1024;

export interface Reading {
  /** Sees each member's records in their order. */
  readonly matches: (record: AuditRecord) => boolean;
  readonly reportLack: (text: string) => void;
  /** A member's oldest record. `isWhole`: no rotated file seems to be missing before it. */
  readonly begins: (path: string, record: AuditRecord, isWhole: boolean) => void;
  /** Rotated files are missing after one record, and before the other if there is one. */
  readonly lacks: (what: string, before: AuditRecord, after: AuditRecord | undefined) => void;
}

/** The last record that was read, and its file. */
interface Position {
  readonly path: string;
  readonly record: AuditRecord;
}

/** Each file after its rotated files. No file is listed twice, however the paths overlap. */
function seriesOf(paths: readonly string[]): string[][] {
  const seen = new Set<string>();
  const isNew = (path: string): boolean => {
    const { size } = seen;
    // A pipe has no real path.
    return seen.add(statSync(path).isFile() ? realpathSync(path) : path).size > size;
  };
  // A file's name sorts before those of its rotated files.
  return paths.toSorted().map((path) => {
    try {
      const stats = statSync(path);
      if (stats.isDirectory()) throw new Error("it is a directory; name the audit logs in it");
      const names = stats.isFile() ? readdirSync(dirname(path)) : [];
      const rotated = rotatedNumbers(basename(path), names)
        // While a file is being compressed, both forms exist.
        .filter(({ number }, at, all) => number !== all[at - 1]?.number)
        .map(({ name }) => join(dirname(path), name));
      return [...rotated, path].filter(isNew);
    } catch (error) {
      throw new AuditFileError(`cannot read ${path}: ${systemErrorText(error)}`);
    }
  });
}

/** Reports what is missing before a file's first record, or before a last file that has none. */
function checkStart(
  path: string,
  record: AuditRecord | undefined,
  previous: Position | undefined,
  { begins, lacks, reportLack }: Reading,
): void {
  if (previous !== undefined) {
    const [before = 0, own = lastRotated(path) + 1] = [previous.path, path].map(rotatedNumber);
    if (own > before + 1)
      lacks(`files between ${previous.path} and ${path}`, previous.record, record);
  } else if (record !== undefined) {
    begins(path, record, record.op === "audit.start" && (rotatedNumber(path) ?? 1) === 1);
  } else {
    // A member writes a record when it starts.
    reportLack(`${path} has no records: earlier files were deleted, or are not next to it`);
  }
}

/** 0 if the member's note was not copied with the files. */
function lastRotated(path: string): number {
  try {
    return Number(readFileSync(join(dirname(path), lastNumberName(basename(path))), "utf8")) || 0;
  } catch {
    return 0;
  }
}

async function* matchesOf(
  series: readonly string[],
  reading: Reading,
): AsyncGenerator<AuditRecord> {
  let previous: Position | undefined;
  for (const path of series) {
    let [number, records, skipped, firstSkipped] = [0, 0, 0, 0];
    let isForeign = false;
    for await (const lines of linesOf(path, LINE_LENGTH_MAX, reading.reportLack)) {
      for (const whole of lines) {
        number++;
        // This also removes CR, and the byte order marks of concatenated files.
        const line = whole.trim();
        if (line === "") continue;
        const record = parseRecord(line);
        if (record !== undefined) {
          if (records++ === 0) checkStart(path, record, previous, reading);
          previous = { path, record };
          if (reading.matches(record)) yield record;
          continue;
        }
        skipped++;
        firstSkipped ||= number;
        isForeign ||= !'{"time":"'.startsWith(line.slice(0, 9));
      }
    }
    if (records === 0 && isForeign) {
      throw new AuditFileError(`${path} has no audit records; name a file written by --audit-log`);
    }
    if (records === 0 && path === series.at(-1)) checkStart(path, undefined, previous, reading);
    if (skipped > 0) {
      const more = skipped > 1 ? ` and ${skipped - 1} more` : "";
      reading.reportLack(
        `${path}: skipped line ${firstSkipped}${more}: incomplete, or not a record`,
      );
    }
  }
}

/** The matching records of these files and their rotated files, merged by time. */
export async function* readRecords(
  paths: readonly string[],
  reading: Reading,
): AsyncGenerator<AuditRecord> {
  const heads = new Map<AsyncGenerator<AuditRecord>, AuditRecord>();
  const advance = async (source: AsyncGenerator<AuditRecord>): Promise<void> => {
    const { done, value } = await source.next();
    if (done === true) heads.delete(source);
    else heads.set(source, value);
  };
  for (const series of seriesOf(paths)) await advance(matchesOf(series, reading));
  while (heads.size > 0) {
    const [source, record] = [...heads].reduce((a, b) => (b[1].unixMs < a[1].unixMs ? b : a));
    yield record;
    await advance(source);
  }
}
