// SPDX-License-Identifier: Apache-2.0

import { KeyValue } from "../../api/gen/mvccpb.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { partitionPoint } from "../../base/partition-point.ts";
import type { BoltReader } from "../../core/bolt/index.ts";
import { FingerprintTable, KeyRows, readRevisions } from "../../core/etcd-db/index.ts";
import { checkChecksum, type OpenDatabase, readDatabase } from "./database-file.ts";

const SEEN = 1;
const KEY_BYTES_START = 1 << 16;

/**
 * The keys of a database at one revision, in byte order. The database has them by revision, so all
 * are read once and sorted. Memory: each key and about 40 bytes; values are read on request.
 */
export class SnapshotKeys {
  readonly revision: number;
  readonly #rows: KeyRows;
  /** The concatenated keys, the end of each, and the change that wrote it. */
  #bytes = Buffer.allocUnsafe(KEY_BYTES_START);
  readonly #ends: number[] = [];
  readonly #mains: number[] = [];
  readonly #subs: number[] = [];
  readonly #order: Uint32Array;

  /** @param revision 0 for the newest */
  constructor(reader: BoltReader, revision: number) {
    const { current, compact } = readRevisions(reader);
    if (revision > current) {
      throw new OperatingError(
        `revision ${revision} is newer than the snapshot, which ends at revision ${current}`,
      );
    }
    if (revision !== 0 && revision < compact) {
      const oldest = `the oldest one in the snapshot is ${compact}`;
      throw new OperatingError(`revision ${revision} has been compacted; ${oldest}`);
    }
    this.revision = revision === 0 ? current : revision;
    this.#rows = new KeyRows(reader);
    this.#collect();
    this.#order = Uint32Array.from(this.#ends, (_, index) => index);
    this.#order.sort((left, right) => this.#compare(left, right));
  }

  /** Reading backwards, the first row of a key is its newest. */
  #collect(): void {
    const rows = this.#rows;
    const seen = new FingerprintTable();
    for (let found = rows.last(); found; found = rows.previous()) {
      if (rows.main > this.revision) continue;
      rows.readUserKey();
      const { bytes, userKeyStart: start, userKeyEnd: end } = rows;
      // A revision that was bumped by a restore has a row without a key.
      if (end === start || seen.set(bytes, start, end, SEEN) === SEEN || rows.isTombstone) continue;
      this.#add(bytes.subarray(start, end));
      this.#mains.push(rows.main);
      this.#subs.push(rows.sub);
    }
  }

  #add(key: Uint8Array): void {
    const start = this.#ends.at(-1) ?? 0;
    const end = start + key.length;
    if (end > this.#bytes.length) {
      const larger = Buffer.allocUnsafe(Math.max(end, this.#bytes.length * 2));
      larger.set(this.#bytes.subarray(0, start));
      this.#bytes = larger;
    }
    this.#bytes.set(key, start);
    this.#ends.push(end);
  }

  #startOf(index: number): number {
    return index === 0 ? 0 : (this.#ends[index - 1] as number);
  }

  #compare(left: number, right: number): number {
    const bytes = this.#bytes;
    const [from, to] = [this.#startOf(right), this.#ends[right]];
    return bytes.compare(bytes, from, to, this.#startOf(left), this.#ends[left]);
  }

  /** The index of the first key that is not below this one. */
  place(key: Uint8Array): number {
    return partitionPoint(
      this.#order,
      (index) =>
        this.#bytes.compare(key, 0, key.length, this.#startOf(index), this.#ends[index]) < 0,
    );
  }

  /**
   * Up to `limit` pairs from an index on and before a key, if given; names alone need no reading.
   */
  read(place: number, { end, limit, namesOnly }: SnapshotPiece): KeyValue[] {
    const last = end === undefined ? this.#order.length : this.place(end);
    const found = this.#order.subarray(place, Math.min(place + limit, last));
    return Array.from(found, (index) => {
      if (!namesOnly) return this.#pair(index);
      return KeyValue.create({ key: this.#bytes.slice(this.#startOf(index), this.#ends[index]) });
    });
  }

  /** The rows up to the revision that are not a key's current one; each is valid until the next. */
  *superseded(): Generator<KeyValue> {
    const rows = this.#rows;
    // `#collect` has met the current rows in the same order.
    let current = 0;
    for (let found = rows.last(); found; found = rows.previous()) {
      if (rows.main > this.revision) continue;
      if (rows.main === this.#mains[current] && rows.sub === this.#subs[current]) current++;
      else yield KeyValue.decode(rows.bytes.subarray(rows.valueStart, rows.end));
    }
  }

  #pair(index: number): KeyValue {
    const rows = this.#rows;
    const [main = 0, sub = 0] = [this.#mains[index], this.#subs[index]];
    if (!rows.seek(main, sub) || rows.main !== main || rows.sub !== sub) {
      throw new OperatingError(`revision ${main}_${sub} is missing from the snapshot`);
    }
    // The bytes are valid until the next step.
    return KeyValue.decode(Uint8Array.prototype.slice.call(rows.bytes, rows.valueStart, rows.end));
  }
}

/** The part of a snapshot to read at once. */
export interface SnapshotPiece {
  readonly end: Uint8Array | undefined;
  readonly limit: number;
  readonly namesOnly: boolean;
}

/** Opens a snapshot, or the database of a stopped etcd member, and closes it after the work. */
export function withSnapshotKeys<T>(
  options: OpenDatabase,
  revision: number,
  work: (keys: SnapshotKeys) => Promise<T>,
): Promise<T> {
  return readDatabase(options, (reader, file) => {
    checkChecksum(file, options.path);
    return work(new SnapshotKeys(reader, revision));
  });
}
