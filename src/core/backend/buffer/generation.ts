// SPDX-License-Identifier: Apache-2.0

import { compareBytes } from "../../../base/bytes.ts";
import { TABLE_NUMBERS, TABLES } from "../tables.ts";
import { AppendOverlay } from "./append-overlay.ts";
import { HashOverlay } from "./hash-overlay.ts";
import { OperationLog } from "./operation-log.ts";
import type { Overlay } from "./overlay.ts";
import type { RowPosition } from "./sorted-operations.ts";

/** Tables that grow at their end. */
const APPENDED: ReadonlySet<number> = new Set([TABLE_NUMBERS.key]);
/**
 * Tables whose scans cannot be spread over several turns: the keys of a lease. Their
 * writes keep the keys almost sorted, so that a scan has at most this many left to sort.
 */
const SCANNED_AT_ONCE: ReadonlySet<number> = new Set([
  TABLE_NUMBERS.leaseKeys,
  TABLE_NUMBERS.leaseKeysLong,
]);
const UNORDERED_KEYS_MAX = 2048;

/** The writes between two commits: the operations in order, and the last one per key. */
export class Generation {
  readonly log = new OperationLog();
  /** What its puts add to the data bytes at most. */
  dataBytes = 0;
  readonly #overlays: (Overlay | undefined)[] = TABLES.map(() => undefined);
  /** The base store has the operations before this row already. */
  #unwritten: RowPosition = { table: 0, key: new Uint8Array(0) };

  /** See `IndexFlush.advance`. */
  advance(next: RowPosition | undefined): void {
    this.#unwritten = next ?? { table: TABLES.length, key: new Uint8Array(0) };
  }

  /** What the operations add to the base store's count of a range; undefined if it is not known. */
  countChange(table: number, from: Uint8Array, to: Uint8Array | undefined): number | undefined {
    const overlay = this.#overlays[table];
    const unwritten = this.#unwritten;
    if (overlay === undefined || table < unwritten.table) return 0;
    if (table > unwritten.table || compareBytes(from, unwritten.key) >= 0) {
      return overlay.countChange(from, to);
    }
    const isWritten = to !== undefined && compareBytes(to, unwritten.key) <= 0;
    return isWritten ? 0 : overlay.countChange(unwritten.key, to);
  }

  /** The overlay of a table, or undefined before its first write. */
  overlay(table: number): Overlay | undefined {
    return this.#overlays[table];
  }

  /** Adds an operation that was just appended to the log. */
  add(table: number, operation: number, below: number): void {
    let overlay = this.#overlays[table];
    if (overlay === undefined) {
      overlay = this.#createOverlay(table);
      this.#overlays[table] = overlay;
    }
    overlay.add(operation, below);
  }

  #createOverlay(table: number): Overlay {
    if (APPENDED.has(table)) return new AppendOverlay(this.log);
    const isEager = SCANNED_AT_ONCE.has(table);
    return isEager ? new HashOverlay(this.log, UNORDERED_KEYS_MAX) : new HashOverlay(this.log);
  }

  find(table: number, key: Uint8Array): number {
    return this.#overlays[table]?.find(key) ?? -1;
  }
}

/**
 * Generations of tables that are committed together: the one that takes writes, and the one that is
 * being written to disk.
 */
export class Lane {
  #active = new Generation();
  #flushing: Generation | undefined;
  /** The layers that reads look through, newest first. */
  generations: readonly Generation[] = [this.#active];

  get active(): Generation {
    return this.#active;
  }

  get bytes(): number {
    return this.#active.log.bytes + (this.#flushing?.log.bytes ?? 0);
  }

  get dataBytes(): number {
    return this.#active.dataBytes + (this.#flushing?.dataBytes ?? 0);
  }

  /** Starts writing the active generation and begins a new one. */
  freeze(): Generation {
    const frozen = this.#active;
    this.#flushing = frozen;
    this.#active = new Generation();
    this.generations = [this.#active, frozen];
    return frozen;
  }

  /** The generation being written is now on disk and visible in the base store. */
  release(): void {
    this.#flushing = undefined;
    this.generations = [this.#active];
  }
}
