// SPDX-License-Identifier: Apache-2.0

import { decodeRequest } from "../apply/index.ts";
import { EntryType, type MemoryStorage } from "../raft/index.ts";

/** Bytes of entries that one call examines. */
const SCAN_BYTES_MAX = 1024 * 1024;

/** Finds the lease revokes among the committed entries that are not applied yet. */
export class PendingRevokes {
  readonly #storage: MemoryStorage;
  /** The last entry that revokes each lease. */
  readonly #indexes = new Map<bigint, number>();
  #scannedIndex = 0;

  constructor(storage: MemoryStorage) {
    this.#storage = storage;
  }

  /** Examines more entries; the storage must have the committed ones up to `commit`, or fewer. */
  scan(appliedIndex: number, commit: number): void {
    for (const [id, index] of this.#indexes) if (index <= appliedIndex) this.#indexes.delete(id);
    this.#scannedIndex = Math.max(this.#scannedIndex, appliedIndex);
    const last = Math.min(commit, this.#storage.lastIndex());
    if (last <= this.#scannedIndex) return;
    const entries = this.#storage.entries(this.#scannedIndex + 1, last + 1, SCAN_BYTES_MAX);
    if (typeof entries === "string") return;
    for (const { type, data, index } of entries) {
      this.#scannedIndex = index;
      if (type !== EntryType.normal || data.length === 0) continue;
      const { request } = decodeRequest(data);
      if (request.kind === "leaseRevoke") this.#indexes.set(request.id, index);
    }
  }

  /** Whether it is certain that no unapplied entry up to `index` revokes the lease. */
  spares(id: bigint, index: number): boolean {
    return index <= this.#scannedIndex && !this.#indexes.has(id);
  }
}
