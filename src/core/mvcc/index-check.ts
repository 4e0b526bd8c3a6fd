// SPDX-License-Identifier: Apache-2.0
//
// Compares the derived tables with the rows. Page checksums show what the disk has changed since
// they were computed; this finds older corruption, and mistakes of our own.

import { EMPTY_BYTES, equalBytes } from "../../base/bytes.ts";
import { encodeRevision, isTombstone, mainOf, subOf } from "../../base/revision-key.ts";
import { WireError } from "../../base/wire-reader.ts";
import { CorruptionError, etcdValue, type RowStore, type Table } from "../backend/index.ts";
import { Head, RevisionRef, readTrailer } from "./head.ts";
import type { KeyIndex } from "./key-index.ts";
import type { KeyTable } from "./key-table.ts";
import { KvView } from "./kv-view.ts";
import { missingRow } from "./rows.ts";

export interface IndexCheckHost {
  readonly backend: RowStore;
  readonly index: () => KeyIndex;
  readonly compactRevision: () => number;
  readonly hasManyDeletes: () => boolean;
}

const PHASES = ["head", "grave", "leaseKeys", "key"] as const;
const LEASE_BYTES = 8;
/** A step ends after so many rows or bytes. */
const STEP_ROWS = 64;
const STEP_BYTES = 256 * 1024;
/** Uncommitted keys that a step sorts, if it has to. */
const STEP_SORTED_KEYS = 1024;

/**
 * One pass over index and rows, in steps. Each step compares the current state, so the store may
 * change between steps.
 */
export class IndexCheck {
  /** The bytes that the pass has read. */
  bytes = 0;
  readonly #host: IndexCheckHost;
  readonly #head = new Head();
  readonly #previous = new RevisionRef();
  readonly #jump = new RevisionRef();
  #phase = 0;
  #from: Uint8Array = EMPTY_BYTES;
  /** Rows that are written during the pass must not keep it from ending. */
  readonly #end: Uint8Array;

  constructor(host: IndexCheckHost, lastRevision: number) {
    this.#host = host;
    this.#end = encodeRevision(lastRevision + 1, 0, false);
  }

  /** Checks some rows; false at the end of the pass. Throws a `CorruptionError`. */
  step(): boolean {
    const table = PHASES[this.#phase];
    if (table === undefined) return false;
    const { backend, index, hasManyDeletes } = this.#host;
    if (hasManyDeletes() || !index().prepareScan(STEP_SORTED_KEYS)) return true;
    if (!backend.prepareScan(table, STEP_SORTED_KEYS)) return true;
    try {
      const rows = this.#nextRows(table);
      for (const { key, value } of rows) this.#check(table, key, value);
      const last = rows.at(-1);
      if (last === undefined) this.#phase++;
      this.#from = last === undefined ? EMPTY_BYTES : Buffer.concat([last.key, Uint8Array.of(0)]);
      return true;
    } catch (error) {
      const corruption = error instanceof WireError ? unreadable(table, error) : error;
      if (corruption instanceof CorruptionError) backend.reportCorruption?.(corruption);
      throw corruption;
    }
  }

  /** Copies, since checking a row reads others. */
  #nextRows(table: (typeof PHASES)[number]): { key: Uint8Array; value: Uint8Array }[] {
    const rows: { key: Uint8Array; value: Uint8Array }[] = [];
    const bytesMax = this.bytes + STEP_BYTES;
    const add = (key: Uint8Array, value: Uint8Array): boolean => {
      this.bytes += value.length;
      return rows.push({ key, value }) < STEP_ROWS && this.bytes < bytesMax;
    };
    if (table === "head" || table === "grave") {
      this.#keyTable(table).scan(this.#from, undefined, (buffer, start, end) => {
        const row = copy(buffer, start, end);
        return add(this.#pairIn(row).key, row);
      });
    } else {
      const to = table === "key" ? this.#end : undefined;
      this.#host.backend.scan(table, this.#from, to, (keys, keyStart, keyEnd, values, start, end) =>
        add(copy(keys, keyStart, keyEnd), copy(values, start, end)),
      );
    }
    return rows;
  }

  #check(table: (typeof PHASES)[number], key: Uint8Array, value: Uint8Array): void {
    if (table === "key") this.#checkRow(key, value);
    else if (table === "leaseKeys") this.#checkLeaseKey(key, value);
    else this.#checkEntry(table, key, value);
  }

  /** An entry of the index is found under its key, and repeats its row. */
  #checkEntry(table: "head" | "grave", key: Uint8Array, entry: Uint8Array): void {
    const pair = this.#pairIn(entry);
    const { sub, apart } = this.#head;
    const main = pair.modRevision;
    const found = key.length === 0 ? undefined : this.#keyTable(table).get(key);
    if (found === undefined || !equalBytes(found, entry)) {
      throw mismatch(table, `the entry of revision ${main}_${sub} is not stored under its key`);
    }
    const isGrave = table === "grave";
    const row = this.#pairAt(main, sub, isGrave);
    if (row === undefined) {
      // A compaction removes a tombstone before its entry.
      if (isGrave && main <= this.#host.compactRevision()) return;
      throw missingRow(main, sub);
    }
    const isSame = isGrave
      ? equalBytes(row.key, key)
      : apart
        ? hasSameFields(row, pair)
        : equalBytes(row.bytes, pair.bytes);
    if (!isSame) throw mismatch(table, `the entry of revision ${main}_${sub} differs from its row`);
    if (isGrave || pair.lease === 0n || this.#host.index().leaseKeys.has(pair.lease, key)) return;
    throw mismatch("leaseKeys", `the key of revision ${main}_${sub} is missing from its lease`);
  }

  #checkLeaseKey(row: Uint8Array, key: Uint8Array): void {
    const isValid = key.length > 0 && equalBytes(row.subarray(LEASE_BYTES), key);
    const entry = isValid ? this.#host.index().heads.get(key) : undefined;
    const lease = entry && this.#pairIn(entry).lease;
    if (lease !== undefined && lease === Buffer.from(row).readBigInt64BE()) return;
    const id = Buffer.from(row.subarray(0, LEASE_BYTES)).toString("hex");
    throw mismatch("leaseKeys", `lease ${id} lists a key that is not attached to it`);
  }

  /** The index has this change of the row's key or a later one, and the trailer leads to the same key. */
  #checkRow(revision: Uint8Array, row: Uint8Array): void {
    const [main, sub] = [mainOf(revision, 0), subOf(revision, 0)];
    const { key } = pairOf(row);
    // A restore with a bumped revision adds a row without a key.
    if (key.length === 0) return;
    const { heads, tombstones } = this.#host.index();
    const compacted = this.#host.compactRevision();
    const entry = heads.get(key) ?? tombstones.get(key);
    const order = entry && (this.#pairIn(entry).modRevision - main || this.#head.sub - sub);
    if (order === undefined ? main > compacted : order < 0) {
      const table = isTombstone(0, revision.length) ? "grave" : "head";
      throw mismatch(table, `revision ${main}_${sub} is missing from the index`);
    }
    readTrailer(row, row.length, this.#previous, this.#jump);
    for (const link of [this.#previous, this.#jump]) {
      if (!link.isSet || link.main <= compacted) continue;
      const earlier = this.#pairAt(link.main, link.sub, link.tombstone);
      if (earlier === undefined) throw missingRow(link.main, link.sub);
      if (equalBytes(earlier.key, key) && (link.main - main || link.sub - sub) < 0) continue;
      const problem = `revision ${main}_${sub} does not follow ${link.main}_${link.sub}`;
      throw new CorruptionError(problem).inTable("key");
    }
  }

  #keyTable(table: "head" | "grave"): KeyTable {
    const { heads, tombstones } = this.#host.index();
    return table === "head" ? heads : tombstones;
  }

  /** Also sets `#head`. */
  #pairIn(entry: Uint8Array): KvView {
    this.#head.read(entry, 0);
    return new KvView(entry, this.#head.keyValueStart, entry.length);
  }

  /** Valid until the next read. */
  #pairAt(main: number, sub: number, tombstone: boolean): KvView | undefined {
    const row = this.#host.backend.get("key", encodeRevision(main, sub, tombstone));
    this.bytes += row?.length ?? 0;
    return row && pairOf(row);
  }
}

function pairOf(row: Uint8Array): KvView {
  return new KvView(row, 0, etcdValue("key", row).length);
}

function hasSameFields(a: KvView, b: KvView): boolean {
  return (
    equalBytes(a.key, b.key) &&
    a.createRevision === b.createRevision &&
    a.modRevision === b.modRevision &&
    a.version === b.version &&
    a.lease === b.lease
  );
}

function copy(buffer: Uint8Array, start: number, end: number): Uint8Array {
  return Uint8Array.prototype.slice.call(buffer, start, end);
}

function unreadable(table: Table, { message }: WireError): CorruptionError {
  const problem = `a row is no key-value pair (${message})`;
  return table === "key" ? new CorruptionError(problem).inTable(table) : mismatch(table, problem);
}

function mismatch(table: Table, problem: string): CorruptionError {
  return Object.assign(new CorruptionError(problem), { isMismatch: true }).inTable(table);
}
