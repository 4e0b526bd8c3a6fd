// SPDX-License-Identifier: Apache-2.0

import { WireError } from "../../base/wire-reader.ts";
import { EMPTY_HARD_STATE, type Entry, EntryType, type HardState } from "../raft/index.ts";
import type { RecordCursor } from "./decoder.ts";
import { FIX_DAMAGE, WalError, type WalErrorPosition } from "./errors.ts";
import { RecordType, type SnapshotMark, type SnapshotRecord } from "./format.ts";
import { type RecordTaker, takeRecord } from "./record-data.ts";

function placeOf({ offset, number }: RecordCursor, file: string): WalErrorPosition {
  return { file, offset, record: number };
}

function damage(
  code: "corrupt" | "inconsistent",
  place: WalErrorPosition,
  problem: string,
  cause?: unknown,
): WalError {
  return new WalError(code, place, { problem, fix: FIX_DAMAGE }, { cause });
}

/**
 * Builds the WAL after `start` from its records, in order. Values that cannot come from a WAL
 * betray a record whose type was changed, see `takeRecord`.
 */
export class LogCollector {
  readonly #start: SnapshotMark;
  metadata: Uint8Array | undefined;
  hardState: HardState = EMPTY_HARD_STATE;
  /** Entries with indexes start.index + 1, start.index + 2 and so on. */
  readonly entries: Entry[] = [];
  readonly snapshots: SnapshotRecord[] = [];
  /** Index of the last written entry or a later snapshot: names the next segment. */
  lastIndex = 0;
  /** The term of the entry that was last written at the start's index, or of the snapshot. */
  #termAtStart: number | undefined;
  /** Whether the record of the start's snapshot was found. */
  startMatched = false;

  readonly #taker: RecordTaker = {
    entry: (entry) => this.#takeEntry(entry),
    state: (state) => this.#takeState(state),
    snapshot: (snapshot) => this.#takeSnapshot(snapshot),
  };

  constructor(start: SnapshotMark) {
    this.#start = start;
  }

  /** Adds one record of the segment at path `file`. */
  add(record: RecordCursor, file: string): void {
    let problem: string | undefined;
    try {
      problem = this.#take(record);
    } catch (cause) {
      if (!(cause instanceof WireError)) throw cause;
      const text = `a record of type ${record.type} has invalid data`;
      throw damage("corrupt", placeOf(record, file), text, cause);
    }
    if (problem !== undefined) {
      throw damage("inconsistent", placeOf(record, file), problem);
    }
  }

  #take(record: RecordCursor): string | undefined {
    const { type, bytes, start, end } = record;
    if (type === RecordType.crc) return undefined;
    if (type === RecordType.metadata) return this.#takeMetadata(bytes.subarray(start, end));
    if (this.metadata === undefined)
      return "the metadata record is missing at the start of the WAL";
    return takeRecord(record, this.#taker);
  }

  #takeMetadata(data: Uint8Array): string | undefined {
    if (this.metadata !== undefined && Buffer.compare(this.metadata, data) !== 0) {
      return "the metadata differs from that of the previous file: this file is from another member";
    }
    this.metadata ??= new Uint8Array(data);
    return undefined;
  }

  #takeEntry(entry: Entry): string | undefined {
    const { index, term } = entry;
    if (index === 0 || term === 0) return `invalid entry with index ${index} and term ${term}`;
    // Only a joint change may be empty: it leaves the joint configuration.
    if (entry.type === EntryType.confChange && entry.data.length === 0) {
      return `entry ${index} is an empty membership change`;
    }
    this.lastIndex = index;
    if (index <= this.#start.index) {
      // A later leader continued from here: entries after this one are no longer part of the WAL.
      this.entries.length = 0;
      this.#termAtStart = index === this.#start.index ? term : undefined;
      return undefined;
    }
    const place = index - this.#start.index - 1;
    const entries = this.entries;
    if (place > entries.length) {
      return (
        `entries are missing: expected the entry after ${this.#start.index + entries.length}, ` +
        `found ${index}`
      );
    }
    const before = entries[place - 1]?.term ?? this.#termAtStart ?? 0;
    if (term < before)
      return `entry ${index} has term ${term}, lower than term ${before} of the entry before it`;
    // A new leader replaces the old one's uncommitted entries.
    if (place < entries.length) entries.length = place;
    entries.push(entry);
    return undefined;
  }

  #takeState(state: HardState): string | undefined {
    const last = this.hardState;
    if (state.term < last.term || state.commit < last.commit) {
      return (
        `term and commit index must not decrease, but go from ${last.term} and ` +
        `${last.commit} to ${state.term} and ${state.commit}`
      );
    }
    this.hardState = state;
    return undefined;
  }

  #takeSnapshot(snapshot: SnapshotRecord): string | undefined {
    const { index, term } = snapshot;
    if (index > Number.MAX_SAFE_INTEGER || term > Number.MAX_SAFE_INTEGER) {
      return `invalid snapshot with index ${index} and term ${term}`;
    }
    this.snapshots.push(snapshot);
    this.lastIndex = Math.max(this.lastIndex, index);
    if (index !== this.#start.index) return undefined;
    if (term !== this.#start.term) {
      return `the snapshot at entry ${index} has term ${term} instead of ${this.#start.term}`;
    }
    this.startMatched = true;
    // A snapshot from the leader has replaced a WAL that did not lead up to it.
    if (this.#termAtStart !== term) this.entries.length = 0;
    this.#termAtStart = term;
    return undefined;
  }
}
