// SPDX-License-Identifier: Apache-2.0

import { binaryString, bytesOf } from "../../base/binary-string.ts";
import type { RowStore } from "../backend/index.ts";
import { KeyTable, type Writer } from "./key-table.ts";

const LEASE_BYTES = 8;
const NO_KEY = new Uint8Array(0);
const TABLES = {
  direct: "leaseKeys",
  long: "leaseKeysLong",
  links: "leaseKeysLinks",
} as const;

/**
 * The existing keys of each lease: a row per key that was put with a lease, ordered by lease and
 * then by key. It is committed with the rows of `key`, so after a crash it agrees with them without
 * reading them.
 */
export class LeaseKeys {
  readonly #backend: RowStore;
  readonly #table: KeyTable;
  /** By lease, the keys that the open transaction has attached or detached, once per move. */
  #moves: Map<bigint, string[]> | undefined;
  #isRecording = false;

  constructor(backend: RowStore, partBytes?: number) {
    this.#backend = backend;
    this.#table = new KeyTable(backend, TABLES, partBytes);
  }

  /** A change moves a key from one lease to another; 0 is none. They are different. */
  move(key: Uint8Array, from: bigint, to: bigint, writer: Writer): void {
    if (this.#isRecording) this.#record(key, from, to);
    if (from !== 0n) this.#table.delete(rowKey(from, key));
    if (to === 0n) return;
    const at = this.#table.beginPut(rowKey(to, key), key.length, writer);
    this.#backend.putBuffer.set(key, at);
    this.#table.endPut(at + key.length, "absent");
  }

  /** Until `endMoves`, `of` leaves out the moves that follow. */
  beginMoves(): void {
    this.#isRecording = true;
  }

  endMoves(): void {
    this.#isRecording = false;
    this.#moves = undefined;
  }

  #record(key: Uint8Array, from: bigint, to: bigint): void {
    this.#moves ??= new Map();
    const text = binaryString(key);
    for (const lease of [from, to]) {
      if (lease === 0n) continue;
      const moved = this.#moves.get(lease);
      if (moved === undefined) this.#moves.set(lease, [text]);
      else moved.push(text);
    }
  }

  /** The keys of a lease in byte order, as copies, without the open transaction's moves. */
  of(lease: bigint): Uint8Array[] {
    const keys = this.from(lease, NO_KEY, Number.POSITIVE_INFINITY);
    const moved = this.#moves?.get(lease);
    if (moved === undefined) return keys;
    // Each move has added or removed its key, so toggling the key undoes it.
    const before = new Set(keys.map((key) => binaryString(key)));
    for (const key of moved) if (!before.delete(key)) before.add(key);
    return [...before].sort().map((key) => new Uint8Array(bytesOf(key)));
  }

  /** At most `keysMax` keys of a lease from `first` on, with the open transaction's moves. */
  from(lease: bigint, first: Uint8Array, keysMax: number): Uint8Array[] {
    const keys: Uint8Array[] = [];
    // The last ID in this order is -1: nothing follows its keys.
    const to = lease === -1n ? undefined : rowKey(lease + 1n, NO_KEY);
    this.#table.scan(rowKey(lease, first), to, (buffer, start, end) => {
      keys.push(Uint8Array.prototype.slice.call(buffer, start, end));
      return keys.length < keysMax;
    });
    return keys;
  }
}

function rowKey(lease: bigint, key: Uint8Array): Uint8Array {
  const row = new Uint8Array(LEASE_BYTES + key.length);
  new DataView(row.buffer).setBigUint64(0, BigInt.asUintN(64, lease));
  row.set(key, LEASE_BYTES);
  return row;
}
