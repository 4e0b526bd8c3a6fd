// SPDX-License-Identifier: Apache-2.0

import { WireError } from "../../base/wire-reader.ts";
import type { Entry, HardState } from "../raft/index.ts";
import type { RecordCursor } from "./decoder.ts";
import { FIX_CORRUPTION, WalError, type WalErrorPosition } from "./errors.ts";
import type { SnapshotMark, SnapshotRecord } from "./format.ts";
import { type WalContents, WalValidator } from "./validator.ts";

function placeOf({ offset, number }: RecordCursor, file: string): WalErrorPosition {
  return { file, offset, record: number };
}

function corruption(
  code: "corrupt" | "inconsistent",
  place: WalErrorPosition,
  problem: string,
  cause?: unknown,
): WalError {
  return new WalError(code, place, { problem, fix: FIX_CORRUPTION }, { cause });
}

/** Builds the WAL after `start` from its records, in order. */
export class LogCollector implements WalContents {
  readonly #start: SnapshotMark;
  readonly #validator = new WalValidator(this);
  /** Entries with indexes start.index + 1, start.index + 2 and so on. */
  readonly entries: Entry[] = [];
  readonly snapshots: SnapshotRecord[] = [];
  /** Index of the last written entry or a later snapshot: names the next segment. */
  lastIndex = 0;
  /** The term of the entry that was last written at the start's index, or of the snapshot. */
  #termAtStart: number | undefined;
  /** Whether the record of the start's snapshot was found. */
  startMatched = false;

  constructor(start: SnapshotMark) {
    this.#start = start;
  }

  get metadata(): Uint8Array | undefined {
    return this.#validator.metadata;
  }

  get hardState(): HardState {
    return this.#validator.hardState;
  }

  /** Adds one record of the segment at path `file`. */
  add(record: RecordCursor, file: string): void {
    let problem: string | undefined;
    try {
      problem = this.#validator.take(record);
    } catch (cause) {
      if (!(cause instanceof WireError)) throw cause;
      const text = `a record of type ${record.type} has invalid data`;
      throw corruption("corrupt", placeOf(record, file), text, cause);
    }
    if (problem !== undefined) {
      throw corruption("inconsistent", placeOf(record, file), problem);
    }
  }

  lastIndexBefore(index: number): number | undefined {
    return index <= this.#start.index ? undefined : this.#start.index + this.entries.length;
  }

  termAt(index: number): number | undefined {
    const offset = index - this.#start.index;
    return offset === 0 ? this.#termAtStart : this.entries[offset - 1]?.term;
  }

  addEntry(entry: Entry): undefined {
    const { index, term } = entry;
    this.lastIndex = index;
    if (index <= this.#start.index) {
      // A later leader continued from here: entries after this one are no longer part of the WAL.
      this.entries.length = 0;
      this.#termAtStart = index === this.#start.index ? term : undefined;
      return undefined;
    }
    const place = index - this.#start.index - 1;
    const entries = this.entries;
    // A new leader replaces the old one's uncommitted entries.
    if (place < entries.length) entries.length = place;
    entries.push(entry);
    return undefined;
  }

  addSnapshot(snapshot: SnapshotRecord): string | undefined {
    const { index, term } = snapshot;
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
