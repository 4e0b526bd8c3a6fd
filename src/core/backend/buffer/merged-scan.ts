// SPDX-License-Identifier: Apache-2.0

import { compareSlices } from "../../../base/binary-string.ts";
import { EMPTY_BYTES } from "../../../base/bytes.ts";
import type { RowVisitor } from "../backend.ts";
import type { Generation } from "./generation.ts";
import type { OperationLog } from "./operation-log.ts";
import { NONE, type OverlayCursor } from "./overlay.ts";

/** The operations of one cursor, with the position of the current one's key. */
class Source {
  readonly cursor: OverlayCursor;
  readonly log: OperationLog;
  buffer = EMPTY_BYTES;
  keyStart = 0;
  keyEnd = 0;

  constructor(cursor: OverlayCursor, log: OperationLog) {
    this.cursor = cursor;
    this.log = log;
    this.#locate();
  }

  get isDone(): boolean {
    return this.cursor.operation === NONE;
  }

  advance(): void {
    this.cursor.advance();
    this.#locate();
  }

  compare(key: Uint8Array, start: number, end: number): number {
    return compareSlices(this.buffer, this.keyStart, this.keyEnd, key, start, end);
  }

  #locate(): void {
    const { operation } = this.cursor;
    if (operation === NONE) return;
    this.buffer = this.log.buffer(operation);
    this.keyStart = this.log.keyStart(operation);
    this.keyEnd = this.log.valueStart(operation);
  }
}

/**
 * The newest operation per key of several generations, in key order. Generations are given newest
 * first; for the same key the first one's operation counts.
 */
export class MergedOperations {
  readonly #sources: Source[] = [];
  #current: Source | undefined;

  constructor(
    generations: readonly Generation[],
    table: number,
    from: Uint8Array,
    to: Uint8Array | undefined,
  ) {
    for (const generation of generations) {
      const cursors = generation.overlay(table)?.cursors(from, to) ?? [];
      for (const cursor of cursors) this.#sources.push(new Source(cursor, generation.log));
    }
    this.#settle();
  }

  get isDone(): boolean {
    return this.#current === undefined;
  }

  /** Whether the position is before a key (negative), at it, or after it. */
  compare(key: Uint8Array, start: number, end: number): number {
    return this.#current === undefined ? 1 : this.#current.compare(key, start, end);
  }

  advance(): void {
    const passed = this.#current;
    if (passed === undefined) return;
    const { buffer, keyStart, keyEnd } = passed;
    for (const source of this.#sources) {
      if (source.isDone) continue;
      if (source === passed || source.compare(buffer, keyStart, keyEnd) === 0) source.advance();
    }
    this.#settle();
  }

  #settle(): void {
    let least: Source | undefined;
    for (const source of this.#sources) {
      if (source.isDone) continue;
      if (least === undefined || source.compare(least.buffer, least.keyStart, least.keyEnd) < 0) {
        least = source;
      }
    }
    this.#current = least;
  }

  /** Passes the row at the position to the visitor, unless it is a delete; false ends the scan. */
  emit(visit: RowVisitor): boolean {
    if (this.#current === undefined) return true;
    const { log, cursor, buffer, keyStart, keyEnd } = this.#current;
    if (!log.isPut(cursor.operation)) return true;
    return visit(buffer, keyStart, keyEnd, buffer, keyEnd, log.valueEnd(cursor.operation));
  }
}

/** A visitor for the rows below that merges in the operations above. */
export function overlaid(above: MergedOperations, visit: RowVisitor): RowVisitor {
  return (keyBuffer, keyStart, keyEnd, valueBuffer, valueStart, valueEnd) => {
    const order = above.compare(keyBuffer, keyStart, keyEnd);
    if (order > 0) return visit(keyBuffer, keyStart, keyEnd, valueBuffer, valueStart, valueEnd);
    if (order === 0) {
      const goOn = above.emit(visit);
      above.advance();
      return goOn;
    }
    // The visitor may read while it handles earlier rows, and that overwrites these bytes.
    const key = Uint8Array.prototype.slice.call(keyBuffer, keyStart, keyEnd);
    const value = Uint8Array.prototype.slice.call(valueBuffer, valueStart, valueEnd);
    return emitUpTo(above, key, visit) ?? visit(key, 0, key.length, value, 0, value.length);
  };
}

/** Visits the operations up to the key; undefined if the row below comes next. */
function emitUpTo(
  above: MergedOperations,
  key: Uint8Array,
  visit: RowVisitor,
): boolean | undefined {
  for (;;) {
    const order = above.compare(key, 0, key.length);
    if (order > 0) return undefined;
    const goOn = above.emit(visit);
    above.advance();
    if (!goOn) return false;
    if (order === 0) return true;
  }
}
