// SPDX-License-Identifier: Apache-2.0

import type { ByteArena } from "../../base/byte-arena.ts";
import { encodeRevision, isTombstone, mainOf, subOf } from "../../base/revision-key.ts";
import { readVarint } from "../../base/varint.ts";
import { type Backend, etcdValueEnd, type SliceTimer } from "../backend/index.ts";
import { PutEvent, type StoredEvent, TombstoneEvent } from "./event.ts";
import type { KeySet } from "./key-set.ts";
import { KvView, TAG_KEY, writeKeyField, writeModRevision } from "./kv-view.ts";

/** A piece of history. */
export interface HistorySlice {
  /** The wanted events before the next position, by main, then sub. */
  readonly events: readonly StoredEvent[];
  /** Start of the next slice: at most one above the last revision requested. */
  readonly nextRevision: number;
  /** Above 0 if the slice ends inside that revision. */
  readonly nextSub: number;
}

/** Which events to read, and how many at once. At least one row is read. */
export interface HistoryQuery {
  /** Not below the compact revision. */
  readonly from: number;
  readonly fromSub?: number;
  /** The last revision. */
  readonly to: number;
  /** The slice ends at the first revision boundary after so many events. */
  readonly eventsMax: number;
  /** It ends anywhere after so many bytes of pairs, or so many rows, wanted or not. */
  readonly bytesMax: number;
  readonly rowsMax: number;
  /** A slice also ends when this timer is over, after `UNTIMED_ROWS`; not if the rows have no limit. */
  readonly timer?: SliceTimer;
  /** The keys whose events are wanted; all by default. */
  readonly keys?: KeySet;
}

const MOD_REVISION_BYTES = 16;
/** So that a short history is one response, as from etcd, even if the process was paused. */
const UNTIMED_ROWS = 32;

/**
 * If a restore skipped this revision, the revision that it bumped the store to. That one has an empty
 * row, which is no event.
 */
export function bumpAfter(backend: Backend, revision: number): number | undefined {
  let bumped: number | undefined;
  const from = encodeRevision(revision, 0, false);
  backend.scan("key", from, undefined, (keys, keyStart, _keyEnd, values, start, rowEnd) => {
    const main = mainOf(keys, keyStart);
    if (main > revision && etcdValueEnd(values, start, rowEnd) === start) bumped = main;
    return false;
  });
  return bumped;
}

/** Reads rows of `key` as events; see `MvccStore.eventsFrom`. */
export function readHistory(backend: Backend, arena: ByteArena, query: HistoryQuery): HistorySlice {
  const slice = new SliceBuilder(arena, query);
  const { keys: wanted } = query;
  const position = { at: 0 };
  const from = encodeRevision(Math.max(query.from, 0), query.fromSub ?? 0, false);
  const to = encodeRevision(query.to + 1, 0, false);
  backend.scan("key", from, to, (keys, keyStart, keyEnd, values, start, rowEnd) => {
    if (!slice.goesOn(mainOf(keys, keyStart), subOf(keys, keyStart))) return false;
    if (wanted !== undefined && values[start] === TAG_KEY) {
      position.at = start + 1;
      const keyBytes = readVarint(values, position);
      if (!wanted.has(values, position.at, position.at + keyBytes)) return true;
    }
    slice.add(isTombstone(keyStart, keyEnd), values, start, rowEnd);
    return true;
  });
  return slice;
}

/** Collects rows of `key`, in their order, up to the limits of a query. */
export class SliceBuilder implements HistorySlice {
  readonly events: StoredEvent[] = [];
  nextRevision: number;
  nextSub = 0;
  readonly #arena: ByteArena;
  readonly #query: HistoryQuery;
  #rows = 0;
  #bytes = 0;
  #main = 0;
  #sub = 0;

  constructor(arena: ByteArena, query: HistoryQuery) {
    this.#arena = arena;
    this.#query = query;
    this.nextRevision = query.to + 1;
    query.timer?.start();
  }

  /** Moves to the next row; false if the slice ends before it. */
  goesOn(main: number, sub: number): boolean {
    const { eventsMax, bytesMax, rowsMax, timer } = this.#query;
    const isInside = main === this.#main;
    const isLate = this.#rows >= UNTIMED_ROWS && rowsMax < Infinity && timer?.isOver() === true;
    const isFull = this.#rows >= rowsMax || this.#bytes >= bytesMax || isLate;
    if (this.#rows > 0 && (isFull || (!isInside && this.events.length >= eventsMax))) {
      this.nextRevision = main;
      this.nextSub = isInside ? sub : 0;
      return false;
    }
    this.#rows++;
    this.#main = main;
    this.#sub = sub;
    return true;
  }

  /** Takes the event of that row. */
  add(isDelete: boolean, values: Uint8Array, start: number, rowEnd: number): void {
    const end = etcdValueEnd(values, start, rowEnd);
    if (end === start) return;
    const read = isDelete ? tombstone : put;
    const event = read(this.#arena, values, start, end, this.#main, this.#sub);
    this.events.push(event);
    this.#bytes += event.size;
  }
}

function put(
  arena: ByteArena,
  values: Uint8Array,
  start: number,
  end: number,
  main: number,
  sub: number,
): PutEvent {
  const at = arena.copy(values, start, end);
  return new PutEvent(arena.buffer, at, at + end - start, main, sub);
}

/** A tombstone's row has only the key; its event also has the revision. */
function tombstone(
  arena: ByteArena,
  values: Uint8Array,
  start: number,
  end: number,
  main: number,
  sub: number,
): TombstoneEvent {
  const { key } = new KvView(values, start, end);
  const at = arena.reserve(end - start + MOD_REVISION_BYTES);
  const { buffer } = arena;
  const stop = writeModRevision(buffer, writeKeyField(buffer, at, key), main);
  arena.commit(stop);
  return new TombstoneEvent(buffer, at, stop, main, sub);
}
