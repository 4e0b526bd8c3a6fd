// SPDX-License-Identifier: Apache-2.0

import type { Space } from "../../base/space.ts";
import type { SpaceQuota } from "../../core/apply/index.ts";
import type { MvccStore } from "../../core/mvcc/index.ts";
import { QUOTA_BYTES_DEFAULT } from "../../core/quota/index.ts";

/**
 * An empty store of ours needs this much more than one of etcd, having more tables. It does not
 * count: with a quota of a few pages, as tests have it, nothing would fit in addition.
 */
export const TABLES_BYTES = 24 * 1024;

type Compactions = Pick<MvccStore, "isCompacting" | "isCompactionSuspended">;

/**
 * The quota of this member's store. Space freed by deletions and compactions is reused without a
 * defragmentation, so it counts as free: the quota applies to the size of the rows plus uncommitted
 * writes.
 */
export class BackendQuota implements SpaceQuota {
  #bytes: number;
  readonly #backend: { readonly usedBytes: number };
  readonly #store: Compactions | undefined;

  /** `configuredBytes`: 0 for the default, below zero for no quota. */
  constructor(
    configuredBytes: number,
    backend: { readonly usedBytes: number },
    store?: Compactions,
  ) {
    this.#store = store;
    this.#bytes = effectiveBytes(configuredBytes);
    this.#backend = backend;
  }

  /** The reported quota; below zero for none. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Changes the quota, from the next request on. */
  configure(configuredBytes: number): void {
    this.#bytes = effectiveBytes(configuredBytes);
  }

  /** How much of it is in use; undefined without a quota. */
  get space(): Space | undefined {
    return this.#bytes < 0 ? undefined : { usedBytes: this.#usedBytes, limitBytes: this.#bytes };
  }

  get #usedBytes(): number {
    return Math.max(0, this.#backend.usedBytes - TABLES_BYTES);
  }

  hasRoomFor(cost: number): boolean {
    if (cost === 0 || this.#bytes < 0) return true;
    if (this.#usedBytes + cost < this.#bytes) return true;
    // Compacted rows that a corrupt store has to keep must not stop the writes of the whole cluster.
    // `FileWatch` still raises NOSPACE before the disk is full.
    return this.#store?.isCompactionSuspended === true && this.#store.isCompacting;
  }
}

function effectiveBytes(configuredBytes: number): number {
  return configuredBytes === 0 ? QUOTA_BYTES_DEFAULT : configuredBytes;
}
