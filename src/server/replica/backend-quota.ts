// SPDX-License-Identifier: Apache-2.0

import type { Space } from "../../base/space.ts";
import type { SpaceQuota } from "../../core/apply/index.ts";
import { QUOTA_EXCESS_MAX } from "../../core/backend/index.ts";
import type { MvccStore } from "../../core/mvcc/index.ts";
import { QUOTA_BYTES_DEFAULT } from "../../core/quota/index.ts";

type Compactions = Pick<MvccStore, "isCompacting" | "isCompactionSuspended">;

/**
 * The quota of this member's store. Space freed by deletions and compactions is reused without a
 * defragmentation, so it counts as free: the quota applies to the data bytes of the rows (ADR 66).
 */
export class BackendQuota implements SpaceQuota {
  /**
   * With a reserve, ordinary puts end before the quota. Tombstones, grants and writes in flight can
   * still reach it, which must not stop the exempt puts.
   */
  hasReserve = false;
  #bytes: number;
  readonly #backend: { readonly dataBytes: number };
  readonly #store: Compactions | undefined;

  /** `configuredBytes`: 0 for the default, below zero for no quota. */
  constructor(
    configuredBytes: number,
    backend: { readonly dataBytes: number },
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
    return this.#bytes < 0
      ? undefined
      : { usedBytes: this.#backend.dataBytes, limitBytes: this.#bytes };
  }

  hasRoomFor(cost: number): boolean {
    if (cost === 0 || this.#bytes < 0) return true;
    const limitBytes = this.hasReserve ? QUOTA_EXCESS_MAX * this.#bytes : this.#bytes;
    if (this.#backend.dataBytes + cost < limitBytes) return true;
    // Compacted rows that a corrupt store has to keep must not stop the writes of the whole cluster.
    // `FileWatch` still raises NOSPACE before the disk is full.
    return this.#store?.isCompactionSuspended === true && this.#store.isCompacting;
  }
}

function effectiveBytes(configuredBytes: number): number {
  return configuredBytes === 0 ? QUOTA_BYTES_DEFAULT : configuredBytes;
}
