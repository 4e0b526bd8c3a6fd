// SPDX-License-Identifier: Apache-2.0
// The store as read after a restart, and its history replayed by revision.

/** A key-value pair of the store at one revision. */
export interface Stored {
  readonly key: string;
  readonly value: string;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly lease: bigint;
}

/** The result of a read at one revision. */
export interface RevisionView {
  /** The pairs that were last modified at this revision. */
  readonly writes: readonly Stored[];
  /**
   * All keys at this revision; only read if nothing was written, which means that it was a delete.
   */
  readonly keys: readonly string[] | undefined;
  /** The number of keys. */
  readonly count: number;
}

export interface LeaseView {
  readonly id: bigint;
  readonly grantedTtlSeconds: number;
  readonly keys: readonly string[];
}

/** The store after a restart. */
export interface StoreView {
  readonly currentRevision: number;
  /** By revision, from 2 on. */
  readonly revisions: ReadonlyMap<number, RevisionView>;
  /** The pairs at `currentRevision`. */
  readonly latest: readonly Stored[];
  readonly leases: readonly LeaseView[];
  /** Whether the read waited for short leases to expire. */
  readonly isSettled: boolean;
}

/** One revision: its puts, its deletes, and all pairs after it. */
export interface Change {
  readonly revision: number;
  readonly puts: readonly Stored[];
  /** The pairs before their deletion, by key. */
  readonly deleted: readonly Stored[];
  /** Valid only until the next change. */
  readonly pairs: ReadonlyMap<string, Stored>;
}

function byKey(a: Stored, b: Stored): number {
  return a.key < b.key ? -1 : 1;
}

/** The changes of the store in order of their revisions. */
export function* replay(store: StoreView): Generator<Change> {
  const pairs = new Map<string, Stored>();
  for (let revision = 2; revision <= store.currentRevision; revision += 1) {
    const { writes = [], keys } = store.revisions.get(revision) ?? {};
    for (const pair of writes) pairs.set(pair.key, pair);
    const left = new Set(keys ?? pairs.keys());
    const deleted = [...pairs.values()].filter(({ key }) => !left.has(key)).sort(byKey);
    for (const { key } of deleted) pairs.delete(key);
    yield { revision, puts: writes, deleted, pairs };
  }
}
