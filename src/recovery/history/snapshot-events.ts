// SPDX-License-Identifier: Apache-2.0

import { KeyValue } from "../../api/gen/mvccpb.ts";
import { binaryString } from "../../base/binary-string.ts";
import { compareBytes, copyBytes } from "../../base/bytes.ts";
import { BoltReader, type ByteSource } from "../../core/bolt/index.ts";
import { KeyRows, readRevisions } from "../../core/etcd-db/index.ts";
import type { KeyEvent } from "../read/key-event.ts";
import type { Span } from "./archive-cursor.ts";

/** A batch ends after this many rows or bytes, so that the caller can serve its connections. */
const BATCH = { rows: 5000, bytes: 2 << 20 };
const ALL_KEYS: Span = { key: new Uint8Array(), end: undefined };

/** The position of a row: its revision, and its place among that revision's changes. */
type Row = readonly [main: number, sub: number];

/** The history in a snapshot, as a watch would report it. */
export class SnapshotEvents {
  readonly revisions: { readonly current: number; readonly compact: number };
  readonly #reader: BoltReader;

  constructor(file: ByteSource) {
    this.#reader = new BoltReader(file);
    this.revisions = readRevisions(this.#reader);
  }

  /**
   * The put with the longest key of each revision, latest first. That revision cannot also have written
   * this key in a namespace. After the first, puts are omitted if their key has changed since.
   */
  *latestPuts(): Generator<KeyValue> {
    const [rows, changed] = [new KeyRows(this.#reader), new Set<string>()];
    let isFirst = true;
    for (let more = rows.last(); more;) {
      let longest: { readonly pair: KeyValue; readonly hasChanged: boolean } | undefined;
      for (const { main } = rows; more && rows.main === main; more = rows.previous()) {
        const name = nameIn(rows, ALL_KEYS);
        if (name === undefined) continue;
        if (!rows.isTombstone && name.length > (longest?.pair.key.length ?? 0))
          longest = { pair: pairOf(rows), hasChanged: changed.has(name) };
        changed.add(name);
      }
      if (longest === undefined || (longest.hasChanged && !isFirst)) continue;
      isFirst = false;
      yield longest.pair;
    }
  }

  /**
   * The changes of a span after a revision, in batches of whole revisions, which may be empty.
   * With `withPrevious`, the names of the changed keys are held in memory.
   */
  *after(revision: number, span: Span, withPrevious: boolean): Generator<KeyEvent[]> {
    const latest = withPrevious ? yield* this.#rowsAt(revision, span) : undefined;
    const [rows, earlier] = [new KeyRows(this.#reader), new KeyRows(this.#reader)];
    let batch = { events: [] as KeyEvent[], rows: 0, bytes: 0 };
    for (let found = rows.seek(revision + 1); found; found = rows.next()) {
      const isFull = ++batch.rows > BATCH.rows || batch.bytes > BATCH.bytes;
      if (isFull && batch.events.at(-1)?.kv.modRevision !== rows.main) {
        yield batch.events;
        batch = { events: [], rows: 0, bytes: 0 };
      }
      const name = nameIn(rows, span);
      if (name === undefined) continue;
      const row = latest?.get(name);
      const previous = row && earlier.seek(...row) ? pairOf(earlier) : undefined;
      latest?.set(name, rowOf(rows));
      const kv = { ...pairOf(rows), modRevision: rows.main };
      batch.events.push({ kv, previous, isDeleted: rows.isTombstone });
      batch.bytes += kv.value.length + (previous?.value.length ?? 0);
    }
    yield batch.events;
  }

  /** For each key that changed after a revision, its row at that revision, if it existed. */
  *#rowsAt(revision: number, span: Span): Generator<[], Map<string, Row | undefined>> {
    const found = new Map<string, Row | undefined>();
    const unresolved = new Set<string>();
    const rows = new KeyRows(this.#reader);
    for (let [more, count] = [rows.last(), 1]; more; more = rows.previous(), count++) {
      if (count % BATCH.rows === 0) yield [];
      if (rows.main <= revision && unresolved.size === 0) break;
      const name = nameIn(rows, span);
      if (name === undefined) continue;
      if (rows.main > revision) unresolved.add(name);
      else if (unresolved.delete(name)) found.set(name, rowOf(rows));
    }
    return found;
  }
}

/** The row's key as a binary string, if it is in the span. The row of a revision bump has no key. */
function nameIn(rows: KeyRows, { key: from, end }: Span): string | undefined {
  rows.readUserKey();
  const key = rows.bytes.subarray(rows.userKeyStart, rows.userKeyEnd);
  const isInside = compareBytes(key, from) >= 0 && !(end && compareBytes(key, end) >= 0);
  return isInside && key.length > 0 ? binaryString(key) : undefined;
}

function rowOf({ main, sub, isTombstone }: KeyRows): Row | undefined {
  return isTombstone ? undefined : [main, sub];
}

function pairOf({ bytes, valueStart, end }: KeyRows): KeyValue {
  return KeyValue.decode(copyBytes(bytes.subarray(valueStart, end)));
}
