// SPDX-License-Identifier: Apache-2.0

import { createReadStream, readdirSync, readFileSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { pipeline, Readable } from "node:stream";
import { createGunzip } from "node:zlib";
import { errorCode, systemErrorText } from "../../base/system-error.ts";
import { encodingOf } from "../../base/text-encoding.ts";
import {
  type AuditRecord,
  lastNumberName,
  parseRecord,
  rotatedNumber,
  rotatedNumbers,
} from "../../core/audit/index.ts";

/** No record is nearly as long; the rest of a longer line is not kept. */
const LINE_LENGTH_MAX = 1024 * 1024;

/** A file cannot be searched. */
export class AuditFileError extends Error {}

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

/** The bytes of a file, decompressed if they are gzip. */
async function* bytesOf(path: string): AsyncGenerator<Buffer> {
  const chunks: AsyncIterableIterator<Buffer> = createReadStream(path)[Symbol.asyncIterator]();
  const { done, value: first } = await chunks.next();
  if (done === true) return;
  const all = (async function* () {
    yield first;
    yield* chunks;
  })();
  const isGzip = first[0] === 0x1f && first[1] === 0x8b;
  // An error also ends the last stream, whose reader gets it.
  yield* isGzip ? pipeline(Readable.from(all), createGunzip(), () => {}) : all;
}

async function* linesOf(path: string, { reportLack }: Reading): AsyncGenerator<readonly string[]> {
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  let rest = "";
  try {
    for await (const chunk of bytesOf(path)) {
      decoder ??= new TextDecoder(encodingOf(chunk));
      const lines = (rest + decoder.decode(chunk, { stream: true })).split("\n");
      rest = (lines.pop() ?? "").slice(0, LINE_LENGTH_MAX);
      yield lines;
    }
  } catch (error) {
    if (errorCode(error) !== "Z_BUF_ERROR") {
      throw new AuditFileError(`cannot read ${path}: ${systemErrorText(error)}`);
    }
    reportLack(`${path} is an incomplete gzip file; its end is missing`);
  }
  yield [rest];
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
    for await (const lines of linesOf(path, reading)) {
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
