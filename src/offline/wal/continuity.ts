// SPDX-License-Identifier: Apache-2.0

import { Metadata } from "../../api/gen/etcdserverpb.ts";
import { TermRuns } from "../../base/term-runs.ts";
import { WireError, WireReader } from "../../base/wire-reader.ts";
import { changedId, decodeChangeContext } from "../../core/membership/index.ts";
import {
  type ConfChange,
  ConfChangeType,
  decodeConfChange,
  type Entry,
  EntryType,
  type HardState,
} from "../../core/raft/index.ts";
import {
  type RecordCursor,
  RecordType,
  type SnapshotRecord,
  type WalContents,
  WalValidator,
} from "../../core/wal/index.ts";
import { requestProblem } from "./request.ts";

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
 * What the offline tools keep of a WAL, whose requests are checked too. Keeps no entries, so that a
 * WAL may have any length; terms are kept as runs.
 */
export class WalContinuity implements WalContents {
  metadata: { readonly member: bigint; readonly cluster: bigint } | undefined;
  readonly snapshots: SnapshotRecord[] = [];
  readonly terms = new TermRuns();
  changes: LoggedChange[] = [];
  /** Index of the first entry after which none is missing; undefined if there is none. */
  firstIndex: number | undefined;
  /** Index of the last entry, or of a later snapshot. */
  lastIndex = 0;
  readonly #validator = new WalValidator(this, { rejectsOverwrittenCommits: true });

  /** The WAL begins with an entry of at most this index, which is in the first file's name. */
  constructor(firstIndex: number) {
    this.lastIndex = Math.max(0, firstIndex - 1);
  }

  get hardState(): HardState {
    return this.#validator.hardState;
  }

  /** Records are missing here. */
  loseSight(): void {
    this.#validator.isAfterGap = true;
    this.terms.clear();
  }

  /**
   * A segment begins whose name has the index of its first entry; returns what is wrong with that.
   */
  segment(index: number): string | undefined {
    if (this.#validator.isAfterGap || index <= this.lastIndex + 1) return undefined;
    return (
      `it starts at entry ${index} according to its name, but the previous file ends at entry ` +
      `${this.lastIndex}`
    );
  }

  /** Adds a record; returns what is wrong with it, if anything. */
  take(record: RecordCursor): string | undefined {
    try {
      const { type, bytes, start, end } = record;
      if (type === RecordType.metadata) {
        const { NodeID = 0n, ClusterID = 0n } = Metadata.read(new WireReader(bytes, start, end));
        this.metadata ??= { member: NodeID, cluster: ClusterID };
      }
      return this.#validator.take(record);
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      return `a record of type ${record.type} has invalid data (${error.message})`;
    }
  }

  lastIndexBefore(): number {
    return this.lastIndex;
  }

  termAt(index: number): number | undefined {
    return this.terms.at(index);
  }

  addEntry(entry: Entry): string | undefined {
    const { index, term } = entry;
    this.terms.set(index, term);
    if (this.changes.length > 0) this.changes = this.changes.filter((made) => made.index < index);
    this.lastIndex = index;
    this.firstIndex = Math.min(this.firstIndex ?? index, index);
    if (entry.type === EntryType.confChangeV2) this.changes.push({ index, change: undefined });
    return this.#content(entry);
  }

  #content(entry: Entry): string | undefined {
    const { index } = entry;
    if (entry.type === EntryType.confChange && entry.data.length > 0) {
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

  addSnapshot(snapshot: SnapshotRecord): string | undefined {
    const { index, term } = snapshot;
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
