// SPDX-License-Identifier: Apache-2.0
//
// Makes the notes of `files/change-digest.ts`. A watch with previous pairs would double the member's
// work, so a hash recognizes a write of the status, and only the other writes need a read.

import { type Event, Event_EventType, type KeyValue } from "../../api/gen/mvccpb.ts";
import { binaryString } from "../../base/binary-string.ts";
import { EMPTY_BYTES } from "../../base/bytes.ts";
import { RecentMap } from "../../base/recent-map.ts";
import { differsOnlyInStatus, hashOutsideStatus } from "../../kubernetes/decode.ts";
import { ROUTINE_KEYS } from "../../kubernetes/object-key.ts";
import { encodeNote } from "../files/index.ts";
import { HASHED_OBJECTS, NOTE_BUDGET, NOTED_EVENTS_MAX, PREVIOUS_LOOKUPS } from "./limits.ts";
import type { Revision } from "./watch-batch.ts";

/** Reads a key at a revision. */
export type ReadPair = (key: Uint8Array, revision: number) => Promise<KeyValue | undefined>;

/** An event whose previous pair is still to be read. */
interface Lookup {
  readonly revision: number;
  readonly event: Event & { kv: KeyValue };
}

export class DigestNotes {
  /** For each object: its creation, its version, and its hash without the status. */
  readonly #objects = new RecentMap<string>(HASHED_OBJECTS);
  #budget = NOTE_BUDGET.bytesMax;

  /** The note of each revision that gets one. Never rejects. */
  async of(revisions: readonly Revision[], read: ReadPair): Promise<Map<number, Uint8Array>> {
    const noted = new Map<number, Event[]>();
    const lookups: Lookup[] = [];
    for (const revision of revisions) {
      const events = this.#eventsOf(revision, lookups);
      if (events !== undefined) noted.set(revision.number, events);
    }
    for (const { revision } of await this.#lookUp(lookups, read)) noted.delete(revision);
    return new Map(
      noted.entries().map(([revision, given]) => {
        const [{ kv, prevKv } = {}, other] = given;
        const isStatus = !other && kv && prevKv && differsOnlyInStatus(prevKv.value, kv.value);
        return [revision, encodeNote({ revision, events: isStatus ? [statusOf(kv)] : given })];
      }),
    );
  }

  #eventsOf({ number: revision, events: all }: Revision, lookups: Lookup[]): Event[] | undefined {
    const given = Iterator.from(all)
      .take(NOTED_EVENTS_MAX + 1)
      .toArray();
    if (given.length > NOTED_EVENTS_MAX) return undefined;
    const routine = given.length === 1 ? this.#asRoutine(given[0]?.kv) : undefined;
    if (routine !== undefined) return routine;
    if (this.#budget <= 0) return undefined;
    return given.flatMap(({ type, kv }) => {
      if (kv === undefined) return [];
      const isRoutine = ROUTINE_KEYS.test(binaryString(kv.key));
      const event = { type, kv: isRoutine ? { ...kv, value: EMPTY_BYTES } : kv, prevKv: undefined };
      if (isRoutine) return event;
      this.#budget -= NOTE_BUDGET.bytesPerEvent + kv.key.length + kv.value.length;
      if (kv.version !== 1) lookups.push({ revision, event });
      return event;
    });
  }

  /** The events of a routine write's note; undefined for another write. */
  #asRoutine(kv: KeyValue | undefined): Event[] | undefined {
    if (kv === undefined) return undefined;
    const name = binaryString(kv.key);
    const isOfRoutineKey = ROUTINE_KEYS.test(name);
    if (!isOfRoutineKey && !this.#keepsItsHash(name, kv)) return undefined;
    const earned = this.#budget + NOTE_BUDGET.routineShare * kv.value.length;
    this.#budget = Math.min(earned, NOTE_BUDGET.bytesMax);
    return isOfRoutineKey ? [] : [statusOf(kv)];
  }

  /** The versions show that no write of the object was missed, as after a gap. */
  #keepsItsHash(name: string, { value, createRevision, version }: KeyValue): boolean {
    const hash = hashOutsideStatus(value);
    if (hash === undefined) return false;
    const known = this.#objects.get(name);
    this.#objects.set(name, [createRevision, version, hash].join());
    return known === [createRevision, version - 1, hash].join();
  }

  /** Returns those that have failed, or are beyond the budget. */
  async #lookUp(lookups: readonly Lookup[], read: ReadPair): Promise<Set<Lookup>> {
    const [open, queue] = [new Set(lookups), lookups.values()];
    const work = async (): Promise<void> => {
      for (const lookup of queue) {
        if (this.#budget <= 0) return;
        const { event, revision } = lookup;
        event.prevKv = await read(event.kv.key, revision - 1);
        this.#budget -= event.prevKv?.value.length ?? 0;
        open.delete(lookup);
      }
    };
    const length = Math.min(lookups.length, PREVIOUS_LOOKUPS.concurrent);
    await Promise.allSettled(Array.from({ length }, work));
    return open;
  }
}

function statusOf({ key }: KeyValue): Event {
  const kv = { key, value: EMPTY_BYTES, createRevision: 0, modRevision: 0, version: 0, lease: 0n };
  return { type: Event_EventType.PUT, kv, prevKv: undefined };
}
