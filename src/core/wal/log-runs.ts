// SPDX-License-Identifier: Apache-2.0
//
// Reads what is left of a WAL. A start needs every record after the last snapshot, and rejects the
// WAL otherwise; a recovery can use any run of consecutive entries. A run ends at corruption, at a
// missing segment, or where a snapshot has replaced the log:
//
//   entries 1-40, a corrupt record, then a segment with 90-120    runs (0, 40] and (89, 120]
//   entries 1-40, a leader's snapshot at 70, entries 71-80         runs (0, 40] and (70, 80]
//
// Entries are not kept. Raft guarantees that index and term identify an entry and all before it, so
// `runEntries` finds them again by their terms.

import { type Disk, DiskError } from "../../base/contracts/disk.ts";
import { type TermRun, TermRuns, termAt } from "../../base/term-runs.ts";
import { WireError, WireReader } from "../../base/wire-reader.ts";
import { decodeEntry, type Entry } from "../raft/index.ts";
import { type RecordCursor, SegmentDecoder } from "./decoder.ts";
import { FIX_CORRUPTION, WalError } from "./errors.ts";
import { RecordType, type SegmentName, type SnapshotRecord } from "./format.ts";
import { listSegments } from "./segments.ts";
import { lostSyncedRecords } from "./synced-end.ts";
import { type WalContents, WalValidator } from "./validator.ts";

/** The term of a cluster's initial entries. Every leader has a later one. */
const FOUNDING_TERM = 1;

/** The entries after `base`, up to `last`. With `base` 0 they replace a store. */
export interface LogRun {
  readonly directory: string;
  readonly segments: readonly string[];
  readonly base: number;
  readonly last: number;
  /** The last entry that the member knew to be committed. */
  readonly commit: number;
  /** The terms of the entries, and of `base` if a snapshot has recorded it. */
  readonly terms: readonly TermRun[];
}

export interface LogRuns {
  /** In the order in which they were written. */
  readonly runs: readonly LogRun[];
  /** Whether the last run ends with the last entry that the member has synced. */
  readonly hasEnd: boolean;
  /** Whether no record is corrupt or missing between the first segment and the end. */
  readonly isIntact: boolean;
}

class RunCollector implements WalContents {
  readonly runs: LogRun[] = [];
  readonly #directory: string;
  #validator = new WalValidator(this);
  #segments: string[] = [];
  #terms = new TermRuns();
  /** Undefined between runs. */
  #base: number | undefined;
  #last = 0;

  constructor(directory: string) {
    this.#directory = directory;
  }

  get isInRun(): boolean {
    return this.#base !== undefined;
  }

  /** Returns the offset of the segment's end; undefined if it is corrupt or unreadable. */
  read(disk: Disk, name: string, isLast: boolean): number | undefined {
    this.#segments.push(name);
    let end = 0;
    try {
      for (const [record, next] of records(disk, `${this.#directory}/${name}`, isLast)) {
        if (this.#validator.take(record) !== undefined) return undefined;
        end = next;
      }
    } catch (error) {
      if (!isUnreadable(error)) throw error;
      if (!(error instanceof WalError && error.code === "torn")) return undefined;
    }
    return end === 0 ? undefined : end;
  }

  /** Records are missing here, or the WAL ends. */
  interrupt(): void {
    this.#endRun();
    this.#segments = [];
    this.#validator = new WalValidator(this);
  }

  #endRun(): void {
    const [base, last, terms] = [this.#base, this.#last, this.#terms.list];
    this.#base = undefined;
    this.#terms = new TermRuns();
    // A restored cluster begins with such entries too, but its data is only in the store.
    if (base === undefined || (base === 0 && (termAt(terms, last) ?? 0) <= FOUNDING_TERM)) return;
    const { commit } = this.#validator.hardState;
    const segments = [...this.#segments];
    this.runs.push({ directory: this.#directory, segments, base, last, commit, terms });
  }

  lastIndexBefore(): number | undefined {
    return this.isInRun ? this.#last : undefined;
  }

  termAt(index: number): number | undefined {
    return this.#terms.at(index);
  }

  addEntry({ index, term }: Entry): undefined {
    // The validator reports the gap after this call.
    if (this.isInRun && index > this.#last + 1) return;
    this.#base = Math.min(this.#base ?? index, index - 1);
    this.#last = index;
    this.#terms.set(index, term);
  }

  addSnapshot({ index, term }: SnapshotRecord): undefined {
    if (index === 0) return;
    if (this.#base !== undefined && index <= this.#last && term > FOUNDING_TERM) {
      // The member's own snapshot, of entries that it has applied.
      if ((this.#terms.at(index) ?? term) === term) return;
    }
    // Entries that follow a snapshot of the founding entries stay.
    const isFounding = term === FOUNDING_TERM && this.termAt(index) === term && index < this.#last;
    if (!isFounding) {
      this.#endRun();
      this.#last = index;
      this.#terms.set(index, term);
    }
    this.#base = index;
  }
}

/** Reads all segments; changes nothing. Corruption and unreadable segments only end a run. */
export function readRuns(disk: Disk, directory: string): LogRuns {
  const collector = new RunCollector(directory);
  const segments = listSegments(disk, directory);
  let end: number | undefined;
  let before: SegmentName | undefined;
  let hasGap = false;
  for (const segment of segments) {
    if (before !== undefined && (end === undefined || segment.sequence !== before.sequence + 1)) {
      hasGap = true;
      collector.interrupt();
    }
    end = collector.read(disk, segment.name, segment === segments.at(-1));
    before = segment;
  }
  const count = collector.runs.length;
  collector.interrupt();
  const last = collector.runs[count];
  const isEndIntact = end !== undefined && lostSyncedRecords(disk, directory, end) === undefined;
  const hasEnd = isEndIntact && last !== undefined && last.commit <= last.last;
  return { runs: collector.runs, hasEnd, isIntact: isEndIntact && !hasGap };
}

/** The whole WAL as one run, if it is intact and has every entry from the first; it can replace a store. */
export function completeLog(disk: Disk, directory: string): LogRun | undefined {
  if (listSegments(disk, directory)[0]?.sequence !== 0) return undefined;
  const { runs, hasEnd, isIntact } = readRuns(disk, directory);
  const [run] = runs;
  if (!isIntact) return undefined;
  // The member has not heard from a leader yet.
  if (run === undefined) return { directory, segments: [], base: 0, last: 0, commit: 0, terms: [] };
  return hasEnd && runs.length === 1 && run.base === 0 ? run : undefined;
}

/** The entries of a run after `from`, up to `to`. Only one read of the file is in memory. */
export function* runEntries(disk: Disk, run: LogRun, from: number, to: number): Generator<Entry> {
  let next = from + 1;
  for (const name of run.segments) {
    if (next > to) return;
    for (const [record] of records(
      disk,
      `${run.directory}/${name}`,
      name === run.segments.at(-1),
    )) {
      if (record.type !== RecordType.entry) continue;
      const entry = decodeEntry(new WireReader(record.bytes, record.start, record.end));
      // An entry of another term was overwritten later.
      if (entry.index !== next || entry.term !== termAt(run.terms, next)) continue;
      yield entry;
      if (++next > to) return;
    }
  }
  if (next > to) return;
  const problem = `entry ${next} is missing`;
  throw new WalError("inconsistent", { file: run.directory }, { problem, fix: FIX_CORRUPTION });
}

/** Each record of a segment, with the offset of the next. */
function* records(disk: Disk, path: string, isLast: boolean): Generator<[RecordCursor, number]> {
  using file = disk.open(path, "read");
  const decoder = new SegmentDecoder(file, { crc: 0, isLast });
  for (let record = decoder.next(); record !== undefined; record = decoder.next()) {
    yield [record, decoder.offset];
  }
}

function isUnreadable(error: unknown): boolean {
  return error instanceof WalError || error instanceof WireError || error instanceof DiskError;
}
