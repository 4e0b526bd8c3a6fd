// SPDX-License-Identifier: Apache-2.0

/**
 * Thrown by a read within `Backend.readCached` whose page would have to come from the disk. The read has
 * changed nothing. Code that catches it ends its slice where the next one can continue, or throws it again.
 */
export abstract class PageMissing extends Error {
  /** Whether the reads that would follow should be tried now, so that their pages are fetched together. */
  abstract readonly wantsMore: boolean;
  /** Runs reads that must not be interrupted. They wait for the disk if they have to. */
  abstract waitFor<T>(reads: () => T): T;

  /** Calls `read`, and ignores a missing page. Returns whether one was missing. */
  attempt(read: () => unknown): boolean {
    try {
      read();
      return false;
    } catch (error) {
      if (error !== this) throw error;
      return true;
    }
  }
}

/** The pages that a slice of a read could not get. */
export interface MissingPages {
  /** Whether `PageMissing` ended the slice, which has therefore made no progress. */
  readonly wasInterrupted: boolean;
  /** Where the first of them is in the file. */
  readonly position: number;
  /** Reads them into the kernel's cache, off the main thread. Never rejects: the next slice meets the error. */
  prefetch(): Promise<unknown>;
}
