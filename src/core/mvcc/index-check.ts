// SPDX-License-Identifier: Apache-2.0
//
// Compares the derived tables with the rows. Page checksums show what the disk has changed since
// they were computed; this finds older corruption, and mistakes of our own.

import { EMPTY_BYTES, equalBytes } from "../../base/bytes.ts";
import { goQuoteBytes } from "../../base/go-quote.ts";
import { encodeRevision, isTombstone, mainOf, subOf } from "../../base/revision-key.ts";
import { WireError } from "../../base/wire-reader.ts";
import { type Backend, CorruptionError, etcdValue, type Table } from "../backend/index.ts";
import { Head, RevisionRef, readTrailer } from "./head.ts";
import type { KeyIndex } from "./key-index.ts";
import type { KeyTable } from "./key-table.ts";
import { KvView } from "./kv-view.ts";

export interface IndexCheckHost {
  readonly backend: Backend;
  readonly index: () => KeyIndex;
  readonly compactRevision: () => number;
  readonly newestRevision: () => number;
  readonly hasManyDeletes: () => boolean;
}

const PHASES = ["head", "grave", "leaseKeys", "key"] as const;
const LEASE_BYTES = 8;
/** A step ends after so many rows or bytes. */
const STEP_ROWS = 64;
const STEP_BYTES = 256 * 1024;
/** Uncommitted keys that a step sorts, if it has to. */
const STEP_SORTED_KEYS = 1024;
/** A pass waits for flushes so often; with continual large deletes it would otherwise never end. */
const WAITS_MAX = 300;
/** Of a key in a message. */
const SHOWN_KEY_BYTES_MAX = 256;

/**
 * One pass over index and rows, in steps. Each step compares the current state, so the store may
 * change between steps. Keys that have changed since the pass began are skipped, so that writers
 * cannot keep it from ending.
 */
export class IndexCheck {
  /** The bytes that the pass has checked. */
  bytes = 0;
  /** Whether the last step could do nothing before the index is flushed. It has requested that. */
  isWaiting = false;
  #waits = 0;
  readonly #host: IndexCheckHost;
  readonly #head = new Head();
  readonly #previous = new RevisionRef();
  readonly #jump = new RevisionRef();
  #phase = 0;
  #from: Uint8Array = EMPTY_BYTES;
  readonly #lastRevision: number;
  /** For the rows of one step. New memory for each row would cause a full garbage collection every few MB. */
  #memory = new Uint8Array(0);

  constructor(host: IndexCheckHost, lastRevision: number) {
    this.#host = host;
    this.#lastRevision = lastRevision;
  }

  /** Checks some rows; false at the end of the pass. Throws a `CorruptionError`, which is a finding. */
  step(): boolean {
    const table = PHASES[this.#phase];
    if (table === undefined) return false;
    const { backend, index, hasManyDeletes } = this.#host;
    // A scan cannot stop among buffered deletes, so it would block for as long as it takes to skip them.
    this.isWaiting = table !== "key" && hasManyDeletes() && this.#waits++ < WAITS_MAX;
    if (this.isWaiting) backend.wantIndex("paced");
    else if (index().prepareScan(STEP_SORTED_KEYS) && backend.prepareScan(table, STEP_SORTED_KEYS))
      this.#checkNextRows(table);
    return true;
  }

  #checkNextRows(table: (typeof PHASES)[number]): void {
    try {
      const rows = this.#nextRows(table);
      for (const { key, value } of rows) this.#check(table, key, value);
      const last = rows.at(-1);
      if (last === undefined) this.#phase++;
      this.#from = last === undefined ? EMPTY_BYTES : Buffer.concat([last.key, Uint8Array.of(0)]);
    } catch (error) {
      const found =
        error instanceof WireError
          ? mismatch(table, `a row is no key-value pair (${error.message})`)
          : error;
      if (found instanceof CorruptionError) this.#host.backend.reportFinding(found);
      throw found;
    }
  }

  /** Copies, since checking a row reads others. They are valid until the next call. */
  #nextRows(table: (typeof PHASES)[number]): { key: Uint8Array; value: Uint8Array }[] {
    const rows: { key: Uint8Array; value: Uint8Array }[] = [];
    let bytes = 0;
    let used = 0;
    const copy = (buffer: Uint8Array, start: number, end: number): Uint8Array => {
      const at = used;
      used += end - start;
      // Earlier copies keep the memory that this replaces.
      if (used > this.#memory.length) this.#memory = new Uint8Array(2 * used);
      this.#memory.set(buffer.subarray(start, end), at);
      return this.#memory.subarray(at, used);
    };
    const add = (key: Uint8Array, value: Uint8Array): boolean => {
      bytes += value.length;
      return rows.push({ key, value }) < STEP_ROWS && bytes < STEP_BYTES;
    };
    if (table === "head" || table === "grave") {
      this.#keyTable(table).scan(this.#from, undefined, (buffer, start, end) => {
        const row = copy(buffer, start, end);
        return add(this.#pairIn(row).key, row);
      });
    } else {
      const to = table === "key" ? encodeRevision(this.#lastRevision + 1, 0, false) : undefined;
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
    if (this.#isNew(main)) return;
    this.bytes += entry.length;
    const found = key.length === 0 ? undefined : this.#keyTable(table).get(key);
    if (found === undefined || !equalBytes(found, entry)) {
      throw mismatch(
        table,
        `the entry of revision ${main}_${sub} is not stored under its key`,
        key,
      );
    }
    const isGrave = table === "grave";
    const row = this.#pairAt(main, sub, isGrave);
    if (row === undefined) {
      // A compaction removes a tombstone before its entry.
      if (isGrave && main <= this.#host.compactRevision()) return;
      throw mismatch("key", `revision ${main}_${sub} is missing`, key);
    }
    const isSame = isGrave
      ? equalBytes(row.key, key)
      : apart
        ? hasSameFields(row, pair)
        : equalBytes(row.bytes, pair.bytes);
    if (!isSame)
      throw mismatch(table, `the entry of revision ${main}_${sub} differs from its row`, key);
    if (isGrave || pair.lease === 0n || this.#host.index().leaseKeys.has(pair.lease, key)) return;
    throw mismatch(
      "leaseKeys",
      `the key of revision ${main}_${sub} is missing from its lease`,
      key,
    );
  }

  #checkLeaseKey(row: Uint8Array, key: Uint8Array): void {
    const isValid = key.length > 0 && equalBytes(row.subarray(LEASE_BYTES), key);
    const entry = isValid ? this.#host.index().heads.get(key) : undefined;
    const pair = entry && this.#pairIn(entry);
    if (pair === undefined || !this.#isNew(pair.modRevision)) this.bytes += row.length;
    if (pair !== undefined && pair.lease === Buffer.from(row).readBigInt64BE()) return;
    const id = Buffer.from(row.subarray(0, LEASE_BYTES)).toString("hex");
    throw mismatch("leaseKeys", `lease ${id} lists a key that is not attached to it`, key);
  }

  /** The index has this change of the row's key or a later one, and the trailer leads to the same key. */
  #checkRow(revision: Uint8Array, row: Uint8Array): void {
    const [main, sub] = [mainOf(revision, 0), subOf(revision, 0)];
    const { key } = pairOf(row);
    this.bytes += row.length;
    // A restore with a bumped revision adds a row without a key.
    if (key.length === 0) return;
    const { heads, tombstones } = this.#host.index();
    const compacted = this.#host.compactRevision();
    const entry = heads.get(key) ?? tombstones.get(key);
    const order = entry && (this.#pairIn(entry).modRevision - main || this.#head.sub - sub);
    if (order === undefined ? main > compacted : order < 0) {
      const table = isTombstone(0, revision.length) ? "grave" : "head";
      throw mismatch(table, `revision ${main}_${sub} is missing from the index`, key);
    }
    readTrailer(row, row.length, this.#previous, this.#jump);
    for (const link of [this.#previous, this.#jump]) {
      if (!link.isSet || link.main <= compacted) continue;
      const earlier = this.#pairAt(link.main, link.sub, link.tombstone);
      if (earlier === undefined)
        throw mismatch("key", `revision ${link.main}_${link.sub} is missing`, key);
      if (equalBytes(earlier.key, key) && (link.main - main || link.sub - sub) < 0) continue;
      const problem = `revision ${main}_${sub} does not follow ${link.main}_${link.sub}`;
      throw mismatch("key", problem, key);
    }
  }

  /** A revision that the store has not reached is corrupt, and must not be skipped. */
  #isNew(revision: number): boolean {
    return revision > this.#lastRevision && revision <= this.#host.newestRevision();
  }

  #keyTable(table: "head" | "grave"): KeyTable {
    const { heads, tombstones } = this.#host.index();
    return table === "head" ? heads : tombstones;
  }

  /** The key-value pair in an index entry. It leaves the entry's head in `#head`. */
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

function mismatch(table: Table, problem: string, key?: Uint8Array): CorruptionError {
  const name = key && ` (key ${goQuoteBytes(key.subarray(0, SHOWN_KEY_BYTES_MAX))})`;
  const error = new CorruptionError(`${problem}${name ?? ""}`);
  return Object.assign(error, { isMismatch: true }).inTable(table);
}
