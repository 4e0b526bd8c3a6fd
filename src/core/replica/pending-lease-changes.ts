// SPDX-License-Identifier: Apache-2.0

import { decodeRequest } from "../apply/index.ts";
import { EntryType, type RawNode } from "../raft/index.ts";

/** Bytes of entries that one call examines. */
const SCAN_BYTES_MAX = 1024 * 1024;

/** Finds the revokes and checkpoints of leases among the entries that may be committed, and are not applied. */
export class PendingLeaseChanges {
  readonly #raft: RawNode;
  /** The last entry that changes each lease. */
  readonly #indexes = new Map<bigint, number>();
  #scannedIndex = 0;

  constructor(raft: RawNode) {
    this.#raft = raft;
  }

  /** Examines more entries, also those that this member has not synced. True if more are left. */
  scan(appliedIndex: number): boolean {
    for (const [id, index] of this.#indexes) if (index <= appliedIndex) this.#indexes.delete(id);
    this.#scannedIndex = Math.max(this.#scannedIndex, appliedIndex);
    const entries = this.#raft.entriesToCommitBound(this.#scannedIndex + 1, SCAN_BYTES_MAX);
    for (const { type, data, index } of entries) {
      this.#scannedIndex = index;
      if (type !== EntryType.normal || data.length === 0) continue;
      const { request } = decodeRequest(data);
      if (request.kind === "leaseRevoke") this.#indexes.set(request.id, index);
      if (request.kind !== "leaseCheckpoint") continue;
      for (const { ID } of request.checkpoint.checkpoints) this.#indexes.set(ID, index);
    }
    return entries.length > 0 && this.#scannedIndex < this.#raft.commitBound;
  }

  /** Another leader may replace the entries that were not committed. */
  forget(): void {
    this.#indexes.clear();
    this.#scannedIndex = 0;
  }

  /** Whether it is certain that no unapplied entry up to `index` changes the lease. */
  spares(id: bigint, index: number): boolean {
    return index <= this.#scannedIndex && !this.#indexes.has(id);
  }
}
