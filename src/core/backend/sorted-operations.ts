// SPDX-License-Identifier: Apache-2.0

import { type OperationVisitor, visitOperations } from "./operation-log.ts";

/** Number of key bytes that are compared: as many as a number holds exactly. */
const COMPARED_BYTES = 6;

/**
 * Packed operations sorted by table and almost by key: only the six bytes after the table's common
 * prefix are compared. That brings neighbours together, which is all we need the order for; there
 * is one operation per key.
 */
export class SortedOperations {
  readonly length: number;
  // Typed arrays of the exact size: one large delete has millions of operations.
  readonly #tables: Uint8Array;
  readonly #isPut: Uint8Array;
  readonly #buffers: Buffer[];
  /** Key start, value start and value end of each operation. */
  readonly #offsets: Uint32Array;
  readonly #order: Uint32Array;

  constructor(chunks: readonly Uint8Array[]) {
    let length = 0;
    visitOperations(chunks, () => void length++);
    this.length = length;
    this.#tables = new Uint8Array(length);
    this.#isPut = new Uint8Array(length);
    this.#buffers = new Array<Buffer>(length);
    this.#offsets = new Uint32Array(3 * length);
    let at = 0;
    visitOperations(chunks, (table, isPut, buffer, keyStart, valueStart, valueEnd) => {
      this.#tables[at] = table;
      this.#isPut[at] = isPut ? 1 : 0;
      this.#buffers[at] = buffer;
      this.#offsets[3 * at] = keyStart;
      this.#offsets[3 * at + 1] = valueStart;
      this.#offsets[3 * at + 2] = valueEnd;
      at++;
    });
    this.#order = this.#sorted();
  }

  /** Whether they were already in this order. */
  get isInOrder(): boolean {
    return this.#order.every((at, place) => at === place);
  }

  /** Passes on the operation at a position of the order. */
  visit(place: number, visit: OperationVisitor): void {
    const at = this.#order[place] as number;
    const offset = at * 3;
    const keyStart = this.#offsets[offset] as number;
    const valueStart = this.#offsets[offset + 1] as number;
    const valueEnd = this.#offsets[offset + 2] as number;
    const buffer = this.#buffers[at] as Buffer;
    visit(
      this.#tables[at] as number,
      this.#isPut[at] === 1,
      buffer,
      keyStart,
      valueStart,
      valueEnd,
    );
  }

  /** By table number, so that `indexState`, which describes the others, comes last. */
  #sorted(): Uint32Array {
    const shared = this.#sharedLengths();
    const ranks = new Float64Array(this.length);
    for (let at = 0; at < ranks.length; at++) {
      ranks[at] = this.#rank(at, shared.get(this.#tables[at] as number) ?? 0);
    }
    const tables = this.#tables;
    const order = new Uint32Array(this.length).map((_, at) => at);
    return order.sort(
      (a, b) =>
        (tables[a] as number) - (tables[b] as number) ||
        (ranks[a] as number) - (ranks[b] as number),
    );
  }

  /** Length of the common prefix of all keys of a table. */
  #sharedLengths(): Map<number, number> {
    const shared = new Map<number, number>();
    const firsts = new Map<number, number>();
    for (let at = 0; at < this.length; at++) {
      const table = this.#tables[at] as number;
      const first = firsts.get(table);
      if (first === undefined) {
        firsts.set(table, at);
        shared.set(table, this.#keyLength(at));
      } else shared.set(table, this.#commonLength(first, at, shared.get(table) ?? 0));
    }
    return shared;
  }

  #keyLength(at: number): number {
    return (this.#offsets[at * 3 + 1] as number) - (this.#offsets[at * 3] as number);
  }

  #commonLength(a: number, b: number, max: number): number {
    const limit = Math.min(max, this.#keyLength(b));
    const left = this.#buffers[a] as Buffer;
    const right = this.#buffers[b] as Buffer;
    const leftStart = this.#offsets[a * 3] as number;
    const rightStart = this.#offsets[b * 3] as number;
    let length = 0;
    while (length < limit && left[leftStart + length] === right[rightStart + length]) length++;
    return length;
  }

  #rank(at: number, skipped: number): number {
    const buffer = this.#buffers[at] as Buffer;
    const start = (this.#offsets[at * 3] as number) + skipped;
    const end = this.#offsets[at * 3 + 1] as number;
    let rank = 0;
    for (let byte = 0; byte < COMPARED_BYTES; byte++) {
      rank = rank * 256 + (start + byte < end ? (buffer[start + byte] as number) : 0);
    }
    return rank;
  }
}
