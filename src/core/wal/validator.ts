// SPDX-License-Identifier: Apache-2.0

import { EMPTY_HARD_STATE, type Entry, EntryType, type HardState } from "../raft/index.ts";
import type { RecordCursor } from "./decoder.ts";
import { RecordType, type SnapshotRecord } from "./format.ts";
import { type RecordTaker, takeRecord } from "./record-data.ts";

/** What a reader keeps of a WAL. The methods that add return a problem of their own, if any. */
export interface WalContents {
  /** The highest index that an entry at `index` may follow; undefined if its position is not checked. */
  lastIndexBefore(index: number): number | undefined;
  /** Undefined if the term is not known. */
  termAt(index: number): number | undefined;
  addEntry(entry: Entry): string | undefined;
  addSnapshot(snapshot: SnapshotRecord): string | undefined;
}

export interface WalValidatorOptions {
  /** For a check, which reports what a start tolerates: etcd and earlier releases start from such a WAL. */
  readonly rejectsOverwrittenCommits?: boolean;
}

/**
 * Checks the records of a WAL, in order, for contradictions: for a start and for the offline tools.
 * Values that cannot come from a WAL betray a record whose type was changed, see `takeRecord`.
 */
export class WalValidator {
  metadata: Uint8Array | undefined;
  hardState: HardState = EMPTY_HARD_STATE;
  /** Set while corruption hides the preceding records, which may include the metadata. */
  isAfterGap = false;
  readonly #contents: WalContents;
  readonly #options: WalValidatorOptions;
  readonly #taker: RecordTaker = {
    entry: (entry) => this.#takeEntry(entry),
    state: (state) => this.#takeState(state),
    snapshot: (snapshot) => this.#takeSnapshot(snapshot),
  };

  constructor(contents: WalContents, options: WalValidatorOptions = {}) {
    this.#contents = contents;
    this.#options = options;
  }

  /** Returns what is wrong with the record, if anything. Throws a `WireError` if it does not parse. */
  take(record: RecordCursor): string | undefined {
    const { type, bytes, start, end } = record;
    if (type === RecordType.crc) return undefined;
    if (type === RecordType.metadata) return this.#takeMetadata(bytes.subarray(start, end));
    if (this.metadata === undefined && !this.isAfterGap)
      return "the metadata record is missing at the start of the WAL";
    return takeRecord(record, this.#taker);
  }

  #takeMetadata(data: Uint8Array): string | undefined {
    this.metadata ??= new Uint8Array(data);
    if (Buffer.compare(this.metadata, data) === 0) return undefined;
    return "the metadata differs from that of the previous file: this file is from another member";
  }

  #takeEntry(entry: Entry): string | undefined {
    const { index, term } = entry;
    if (index === 0 || term === 0) return `invalid entry with index ${index} and term ${term}`;
    // Only a joint change may be empty: it leaves the joint configuration.
    const isEmptyChange = entry.type === EntryType.confChange && entry.data.length === 0;
    const misplaced = this.isAfterGap ? undefined : this.#misplaced(index, term);
    this.isAfterGap = false;
    // Also after a problem, so that a check can continue.
    const problem = this.#contents.addEntry(entry);
    return misplaced ?? (isEmptyChange ? `entry ${index} is an empty membership change` : problem);
  }

  #misplaced(index: number, term: number): string | undefined {
    const last = this.#contents.lastIndexBefore(index);
    if (last === undefined) return undefined;
    if (index > last + 1) return `entries are missing: expected entry ${last + 1}, found ${index}`;
    const before = this.#contents.termAt(index - 1) ?? 0;
    if (term < before)
      return `entry ${index} has term ${term}, lower than term ${before} of the entry before it`;
    const isCommitted = index <= last && index <= this.hardState.commit;
    if (!isCommitted || this.#options.rejectsOverwrittenCommits !== true) return undefined;
    const replaced = this.#contents.termAt(index) ?? term;
    if (replaced === term) return undefined;
    return `committed entry ${index} of term ${replaced} is overwritten by one of term ${term}`;
  }

  #takeState(state: HardState): string | undefined {
    const last = this.hardState;
    this.hardState = state;
    if (state.term >= last.term && state.commit >= last.commit) return undefined;
    return (
      `term and commit index must not decrease, but go from ${last.term} and ${last.commit} ` +
      `to ${state.term} and ${state.commit}`
    );
  }

  #takeSnapshot(snapshot: SnapshotRecord): string | undefined {
    const { index, term } = snapshot;
    if (index > Number.MAX_SAFE_INTEGER || term > Number.MAX_SAFE_INTEGER)
      return `invalid snapshot with index ${index} and term ${term}`;
    return this.#contents.addSnapshot(snapshot);
  }
}
