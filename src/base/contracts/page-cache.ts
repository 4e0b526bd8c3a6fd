// SPDX-License-Identifier: Apache-2.0

/** The kernel's cache of one file. */
export interface PageCache {
  /** Holds the result of the last `read`. */
  readonly window: Uint8Array;
  /** Reads into `window`. Returns fewer bytes than `length` if the next ones are missing or unreadable. */
  read(position: number, length: number): number;
  /** Has other threads bring these bytes into the cache. Never rejects. */
  prefetch(position: number, length: number): Promise<void>;
}
