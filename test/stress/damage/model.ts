// SPDX-License-Identifier: Apache-2.0

import { type Event, Event_EventType, type KeyValue } from "../../../src/api/gen/mvccpb.ts";

/** A put, or a delete if there is no value. */
export interface Change {
  readonly key: string;
  readonly value?: Uint8Array;
  readonly lease?: bigint;
}

export const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString("latin1");

/** Everything about a pair, comparable with `===`. */
export function pairText(pair: KeyValue | undefined): string {
  if (pair === undefined) return "none";
  const { key, createRevision, modRevision, version, lease, value } = pair;
  return `${textOf(key)} ${createRevision} ${modRevision} ${version} ${lease} ${textOf(value)}`;
}

export function eventText({ type, kv, prevKv }: Event): string {
  return `${type} ${pairText(kv)} ${pairText(prevKv)}`;
}

/** The keys at each revision since the last compaction, for a cluster with one writer. */
export class Model {
  revision = 1;
  oldestRevision = 1;
  readonly #states = new Map<number, ReadonlyMap<string, KeyValue>>([[1, new Map()]]);
  readonly #events = new Map<number, readonly Event[]>();

  /** The next revision. Deleted keys must exist. */
  apply(changes: readonly Change[]): readonly Event[] {
    const state = new Map(this.#states.get(this.revision));
    const modRevision = ++this.revision;
    const events = changes.map(({ key, value, lease = 0n }): Event => {
      const prevKv = state.get(key);
      const kv = { key: Buffer.from(key), modRevision, lease };
      if (value === undefined) {
        state.delete(key);
        const tombstone = { ...kv, createRevision: 0, version: 0, value: new Uint8Array() };
        return { type: Event_EventType.DELETE, kv: tombstone, prevKv };
      }
      const createRevision = prevKv?.createRevision ?? modRevision;
      const put = { ...kv, createRevision, version: (prevKv?.version ?? 0) + 1, value };
      state.set(key, put);
      return { type: Event_EventType.PUT, kv: put, prevKv };
    });
    this.#states.set(modRevision, state);
    this.#events.set(modRevision, events);
    return events;
  }

  compact(revision: number): void {
    for (; this.oldestRevision < revision; this.oldestRevision++) {
      this.#states.delete(this.oldestRevision);
      this.#events.delete(this.oldestRevision);
    }
  }

  get(key: string): KeyValue | undefined {
    return this.#states.get(this.revision)?.get(key);
  }

  /** In key order. */
  pairsAt(revision: number): KeyValue[] {
    const pairs = [...(this.#states.get(revision)?.values() ?? [])];
    return pairs.sort((a, b) => Buffer.compare(a.key, b.key));
  }

  eventsAfter(revision: number): Event[] {
    return [...this.#events].flatMap(([at, events]) => (at > revision ? events : []));
  }
}
