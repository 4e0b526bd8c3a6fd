// SPDX-License-Identifier: Apache-2.0

import { binaryString, bytesOf } from "../../base/binary-string.ts";
import { partitionPoint } from "../../base/partition-point.ts";
import type { Backend, BackendOptions, RowVisitor } from "./backend.ts";
import type { BaseStore, BaseView, IndexFlush } from "./base-store.ts";
import { BufferedBackend } from "./buffer/index.ts";
import { type OperationLog, visitOperations } from "./buffer/operation-log.ts";
import { SortedOperations } from "./buffer/sorted-operations.ts";
import { rowDataBytes } from "./data-bytes.ts";
import { TABLES } from "./tables.ts";

const ROW_OVERHEAD_BYTES = 32;

/**
 * Everything that a memory backend's commits have made durable. Opening another backend on the same
 * disk is a restart after a crash: uncommitted writes are gone.
 */
export class MemoryDisk {
  readonly tables: readonly OrderedMap<Uint8Array>[] = TABLES.map(() => new OrderedMap());
  bytes = 0;
  dataBytes = 0;

  apply(chunks: readonly Uint8Array[]): void {
    visitOperations(chunks, (table, isPut, buffer, keyStart, valueStart, valueEnd) => {
      this.#execute(table, isPut, buffer, keyStart, valueStart, valueEnd);
    });
  }

  /** Applies the operations in order of tables, and awaits `before` ahead of each one. */
  async applySingly(
    chunks: readonly Uint8Array[],
    before: () => Promise<void>,
    advance: IndexFlush["advance"],
  ): Promise<void> {
    const operations = new SortedOperations(chunks);
    for (let at = 0; at < operations.length; at++) {
      await before();
      operations.visit(at, (table, isPut, buffer, keyStart, valueStart, valueEnd) => {
        this.#execute(table, isPut, buffer, keyStart, valueStart, valueEnd);
      });
      advance(operations.rowAt(at + 1));
    }
  }

  #execute(
    number: number,
    isPut: boolean,
    buffer: Uint8Array,
    keyStart: number,
    valueStart: number,
    valueEnd: number,
  ): void {
    const table = this.tables[number] as OrderedMap<Uint8Array>;
    const key = binaryString(buffer, keyStart, valueStart);
    const old = table.get(key);
    if (old !== undefined) {
      this.bytes -= ROW_OVERHEAD_BYTES + key.length + old.length;
      this.dataBytes -= rowDataBytes(number, key.length, old, 0, old.length);
    }
    if (!isPut) {
      table.delete(key);
      return;
    }
    const value = Uint8Array.prototype.slice.call(buffer, valueStart, valueEnd);
    table.set(key, value);
    this.bytes += ROW_OVERHEAD_BYTES + key.length + value.length;
    this.dataBytes += rowDataBytes(number, key.length, value, 0, value.length);
  }
}

class MemoryBase implements BaseStore {
  readonly #disk: MemoryDisk;
  readonly #beforeWrite: () => Promise<void>;
  readonly #beforeIndexOperation: (() => Promise<void>) | undefined;

  constructor(disk: MemoryDisk, options: MemoryOptions) {
    this.#disk = disk;
    this.#beforeWrite = options.beforeWrite ?? nothing;
    this.#beforeIndexOperation = options.beforeIndexOperation;
  }

  get(table: number, key: Uint8Array): Uint8Array | undefined {
    return this.#table(table).get(binaryString(key, 0, key.length));
  }

  scan(table: number, from: Uint8Array, to: Uint8Array | undefined, visit: RowVisitor): boolean {
    return scanTable(this.#table(table), from, to, visit);
  }

  pin(): BaseView {
    const tables = this.#disk.tables.map(copyOf);
    return {
      scan: (table, from, to, visit) =>
        scanTable(tables[table] as OrderedMap<Uint8Array>, from, to, visit),
      close: () => {},
    };
  }

  count(table: number, from: Uint8Array, to: Uint8Array | undefined): number {
    let count = 0;
    this.scan(table, from, to, () => {
      count++;
      return true;
    });
    return count;
  }

  rows(table: number): number {
    return this.#table(table).size;
  }

  lastKey(table: number): Uint8Array | undefined {
    const key = this.#table(table).lastKey();
    return key === undefined ? undefined : bytesOf(key);
  }

  async write(rows: OperationLog): Promise<void> {
    await this.#beforeWrite();
    this.#disk.apply(rows.chunks());
  }

  async writeIndex({ log, advance }: IndexFlush): Promise<void> {
    if (this.#beforeIndexOperation === undefined) this.#disk.apply(log.chunks());
    else await this.#disk.applySingly(log.chunks(), this.#beforeIndexOperation, advance);
    advance(undefined);
  }

  /** There are no gaps in memory. */
  async compact(): Promise<void> {}

  sizeBytes(): number {
    return this.#disk.bytes;
  }

  sizeInUseBytes(): number {
    return this.#disk.bytes;
  }

  dataBytes(): number {
    return this.#disk.dataBytes;
  }

  async close(): Promise<void> {}

  async discard(): Promise<void> {}

  #table(number: number): OrderedMap<Uint8Array> {
    return this.#disk.tables[number] as OrderedMap<Uint8Array>;
  }
}

function scanTable(
  table: OrderedMap<Uint8Array>,
  from: Uint8Array,
  to: Uint8Array | undefined,
  visit: RowVisitor,
): boolean {
  const end = to === undefined ? undefined : binaryString(to, 0, to.length);
  for (const [text, value] of table.entries(binaryString(from, 0, from.length))) {
    if (end !== undefined && text >= end) return true;
    const key = bytesOf(text);
    if (!visit(key, 0, key.length, value, 0, value.length)) return false;
  }
  return true;
}

function copyOf(table: OrderedMap<Uint8Array>): OrderedMap<Uint8Array> {
  const copy = new OrderedMap<Uint8Array>();
  for (const [key, value] of table.entries()) copy.set(key, value);
  return copy;
}

const nothing = async (): Promise<void> => {};

export interface MemoryOptions extends BackendOptions {
  /** Delays a commit, or fails it by rejecting. */
  readonly beforeWrite?: () => Promise<void>;
  /** Delays an operation on the index, or fails it by rejecting. */
  readonly beforeIndexOperation?: () => Promise<void>;
}

/** A backend in memory: deterministic, for tests and simulation. */
export function openMemoryBackend(
  disk: MemoryDisk = new MemoryDisk(),
  options: MemoryOptions = {},
): Backend {
  return new BufferedBackend(new MemoryBase(disk, options), options);
}

/**
 * A sorted map from strings to values, for the small tables of the memory backend: an insertion moves
 * all later keys. Strings of one-byte characters compare like their bytes.
 */
export class OrderedMap<V> {
  readonly #keys: string[] = [];
  readonly #values = new Map<string, V>();

  get size(): number {
    return this.#keys.length;
  }

  get(key: string): V | undefined {
    return this.#values.get(key);
  }

  set(key: string, value: V): void {
    if (!this.#values.has(key)) this.#keys.splice(this.#lowerBound(key), 0, key);
    this.#values.set(key, value);
  }

  delete(key: string): boolean {
    if (!this.#values.delete(key)) return false;
    this.#keys.splice(this.#lowerBound(key), 1);
    return true;
  }

  /** The entries whose keys are not below `from`, in order. The map must not change meanwhile. */
  *entries(from = ""): Generator<[key: string, value: V]> {
    for (let at = this.#lowerBound(from); at < this.#keys.length; at++) {
      const key = this.#keys[at] as string;
      yield [key, this.#values.get(key) as V];
    }
  }

  lastKey(): string | undefined {
    return this.#keys.at(-1);
  }

  #lowerBound(key: string): number {
    return partitionPoint(this.#keys, (each) => each < key);
  }
}
