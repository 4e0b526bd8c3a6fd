// SPDX-License-Identifier: Apache-2.0

/** One client library with its endpoints. Each method rejects with that library's error. */
export interface Driver {
  put(key: string, value: string): Promise<unknown>;
  get(key: string): Promise<unknown>;
  /**
   * Calls `onResponse` when the watch is created, and for each event, with the key's version if the
   * driver has it. Resumes as the library does.
   */
  watch(key: string, onResponse: (version?: number) => void): Promise<unknown>;
  /** Keeps a lease alive, calls `onRenewed` at least once, and resolves when the lease is lost. */
  holdLease(onRenewed: () => void): Promise<unknown>;
  /** Acquires a lock or wins an election, and resolves with the function that releases it. */
  acquire(queue: Queue, name: string, timeoutMs: number): Promise<() => Promise<unknown>>;
}

export type Queue = "lock" | "campaign";

/** Grants a lease at a healthy cluster, before the faults. */
export type Grant = (ttlSeconds: number) => Promise<number>;

/** Longer than a short fault and than the servers' own timeout of 7 s, so that both show. */
export const REQUEST_MS = 8000;
/** Longer than a trial. */
export const ENDLESS_MS = 600_000;
export const RENEWED_TTL = 10;

export const queueKey = (name: string, lease: number): string => `${name}/${lease.toString(16)}`;
