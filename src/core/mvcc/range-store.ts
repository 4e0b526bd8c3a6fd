// SPDX-License-Identifier: Apache-2.0

import type { KvView } from "./kv-view.ts";
import type { PageCounts } from "./page-counts.ts";
import type { RangeCount } from "./range-counts.ts";
import type { RangeReader } from "./range-reader.ts";

export interface RangeOptions {
  /** The state at this revision; 0 or less: as it is now. */
  readonly revision: number;
  /** At most so many pairs; 0 or less for all. */
  readonly limit: number;
  /** Only the count; no pairs. */
  readonly countOnly?: boolean;
  /** Pairs without value and lease. */
  readonly keysOnly?: boolean;
}

export type StoreRange =
  | {
      readonly kind: "ok";
      /** In ascending byte order of their keys. */
      readonly kvs: KvView[];
      /** How many there are, with those that the limit left out. */
      readonly count: number;
      /** The store's revision: that of the transaction once it has written. */
      readonly revision: number;
    }
  | { readonly kind: "compacted" }
  | { readonly kind: "future" };

export interface ReadOptions {
  /** 0 or less: the current one. */
  readonly revision: number;
  readonly keysOnly: boolean;
  /** Keeps the rows that the reader needs from being compacted until it is closed. */
  readonly holds: boolean;
}

/** Reads ranges in slices: the store, a write transaction, or a `ReadSnapshot`. */
export interface RangeStore {
  readonly currentRevision: number;
  readonly compactRevision: number;
  readonly pageCounts: PageCounts;
  /** Whether `stepCount` may be used now; otherwise a reader has to count. */
  readonly canCount: boolean;
  reader(
    key: Uint8Array,
    end: Uint8Array,
    options: ReadOptions,
  ): RangeReader | "compacted" | "future";
  /** A guess at the key from which on a range with this end has so many current keys. */
  keyBefore(end: Uint8Array, keys: number): Uint8Array | undefined;
  /** Counts the current keys of a range; `stepCount` it until it is done, then `endCount` it. */
  beginCount(key: Uint8Array, end: Uint8Array): RangeCount;
  stepCount(count: RangeCount, keysMax: number): void;
  endCount(count: RangeCount): void;
}

/** The store as it was at one moment. It delays later compactions until it is closed. */
export interface ReadSnapshot extends RangeStore {
  close(): void;
}

/** The end of a range as the index has it: one zero byte stands for none. */
export function openEnd(end: Uint8Array): Uint8Array | undefined {
  return end.length === 1 && end[0] === 0 ? undefined : end;
}
