// SPDX-License-Identifier: Apache-2.0

import { Metadata } from "../../api/gen/etcdserverpb.ts";
import { WireError, WireReader } from "../../base/wire-reader.ts";
import { changedId, decodeChangeContext } from "../../core/membership/index.ts";
import {
  type ConfChange,
  ConfChangeType,
  decodeConfChange,
  EMPTY_HARD_STATE,
  type Entry,
  EntryType,
  type HardState,
} from "../../core/raft/index.ts";
import {
  type RecordCursor,
  type RecordTaker,
  RecordType,
  type SnapshotRecord,
  takeRecord,
} from "../../core/wal/index.ts";
import { requestProblem } from "./request.ts";
import { TermRuns } from "./terms.ts";

/** A membership change in the WAL. */
export interface LoggedChange {
  readonly index: number;
  /** Undefined for a joint change, which occurs only in groups without etcd members. */
  readonly change: ConfChange | undefined;
}

/** Whether the change's context describes the changed member. */
function isUnderstood({ type, nodeId, context }: ConfChange): boolean {
  if (type === ConfChangeType.removeNode) return true;
  try {
    const isUpdate = type === ConfChangeType.updateNode;
    const change = decodeChangeContext(new TextDecoder().decode(context), isUpdate);
    return changedId(change) === nodeId;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return false;
  }
}

/**
 * Checks the records of a WAL in order for contradictions. Keeps no entries, so that a WAL may have
 * any length; terms are kept as runs.
 */
export class WalContinuity {
  metadata: { readonly member: bigint; readonly cluster: bigint } | undefined;
  hardState: HardState = EMPTY_HARD_STATE;
  readonly snapshots: SnapshotRecord[] = [];
  readonly terms = new TermRuns();
  changes: LoggedChange[] = [];
  /** Index of the first entry after which none is missing; undefined if there is none. */
  firstIndex: number | undefined;
  /** Index of the last entry, or of a later snapshot. */
  lastIndex = 0;
  /** Set if damage has hidden earlier records: the next index cannot be checked. */
  #isBlind = false;
  readonly #taker: RecordTaker = {
    entry: (entry) => this.#takeEntry(entry),
    state: (state) => this.#takeState(state),
    snapshot: (snapshot) => this.#takeSnapshot(snapshot),
  };

  /** The WAL begins with an entry of at most this index, which is in the first file's name. */
  constructor(firstIndex: number) {
    this.lastIndex = Math.max(0, firstIndex - 1);
  }

  /** Records are missing here. */
  loseSight(): void {
    this.#isBlind = true;
    this.terms.clear();
  }

  /**
   * A segment begins whose name has the index of its first entry; returns what is wrong with that.
   */
  segment(index: number): string | undefined {
    if (this.#isBlind || index <= this.lastIndex + 1) return undefined;
    return (
      `it starts at entry ${index} according to its name, but the previous file ends at entry ` +
      `${this.lastIndex}`
    );
  }

  /** Adds a record; returns what is wrong with it, if anything. */
  take(record: RecordCursor): string | undefined {
    try {
      return this.#take(record);
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      return `a record of type ${record.type} has invalid data (${error.message})`;
    }
  }

  #take(record: RecordCursor): string | undefined {
    const { type, bytes, start, end } = record;
    if (type === RecordType.crc) return undefined;
    if (type === RecordType.metadata) {
      return this.#takeMetadata(Metadata.read(new WireReader(bytes, start, end)));
    }
    if (this.metadata === undefined && !this.#isBlind) {
      return "the metadata record is missing at the start of the WAL";
    }
    return takeRecord(record, this.#taker);
  }

  #takeMetadata({ NodeID = 0n, ClusterID = 0n }: Metadata): string | undefined {
    const known = this.metadata;
    this.metadata ??= { member: NodeID, cluster: ClusterID };
    if (known === undefined || (known.member === NodeID && known.cluster === ClusterID)) {
      return undefined;
    }
    return "the metadata differs from that of the previous file: this file is from another member";
  }

  #takeEntry(entry: Entry): string | undefined {
    const { index, term } = entry;
    if (index === 0 || term === 0) return `invalid entry with index ${index} and term ${term}`;
    const problem = this.#isBlind ? undefined : this.#misplaced(index, term);
    this.#isBlind = false;
    this.terms.set(index, term);
    if (this.changes.length > 0) this.changes = this.changes.filter((made) => made.index < index);
    this.lastIndex = index;
    this.firstIndex = Math.min(this.firstIndex ?? index, index);
    if (entry.type === EntryType.confChangeV2) this.changes.push({ index, change: undefined });
    return problem ?? this.#content(entry);
  }

  #misplaced(index: number, term: number): string | undefined {
    if (index > this.lastIndex + 1) {
      return `entries are missing: expected entry ${this.lastIndex + 1}, found ${index}`;
    }
    const before = this.terms.at(index - 1);
    if (before !== undefined && term < before) {
      return `entry ${index} has term ${term}, lower than term ${before} of the entry before it`;
    }
    const replaced = index <= this.lastIndex ? this.terms.at(index) : undefined;
    if (replaced === undefined || replaced === term || index > this.hardState.commit) {
      return undefined;
    }
    return `committed entry ${index} of term ${replaced} is overwritten by one of term ${term}`;
  }

  #content(entry: Entry): string | undefined {
    const { index } = entry;
    if (entry.type === EntryType.confChange) {
      if (entry.data.length === 0) {
        return `entry ${index} is an empty membership change`;
      }
      const { context, ...change } = decodeConfChange(entry.data);
      const kept = { ...change, context: new Uint8Array(context) };
      if (!isUnderstood(kept)) {
        return `entry ${index} is an invalid membership change`;
      }
      this.changes.push({ index, change: kept });
    }
    const problem = requestProblem(entry);
    return problem && `entry ${index} has a request that cannot be applied (${problem})`;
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
    if (index > Number.MAX_SAFE_INTEGER || term > Number.MAX_SAFE_INTEGER) {
      return `invalid snapshot with index ${index} and term ${term}`;
    }
    this.snapshots.push(snapshot);
    if (index > this.lastIndex) {
      // It came from the leader and has replaced the WAL.
      this.lastIndex = index;
      this.firstIndex = undefined;
      this.changes = [];
      this.terms.clear();
      this.terms.set(index, term);
      return undefined;
    }
    const known = index === 0 ? undefined : this.terms.at(index);
    if (known === undefined || known === term) return undefined;
    return `the snapshot at entry ${index} has term ${term}, but the entry has term ${known}`;
  }
}
