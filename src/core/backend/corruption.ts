// SPDX-License-Identifier: Apache-2.0

import { DiskError } from "../../base/contracts/disk.ts";
import { errorCode } from "../../base/system-error.ts";
import { ETCD_TABLES } from "./tables.ts";

/** An error keeps its `code` and `details` on the way from another thread, but not its class. */
const CODE = "ERR_STORE_CORRUPT";

/** The names of LMDB's own trees, where a table's name is expected. */
export const FREE_LIST = "the free list";
export const TABLE_LIST = "the list of tables";

const IRREPLACEABLE: ReadonlySet<string> = new Set([...ETCD_TABLES, TABLE_LIST]);

/** Where the corruption is. */
export type CorruptionPlace = Partial<Pick<CorruptionError, "table" | "page" | "isInValue">>;

/** Proof that the store does not have the bytes that were written. I/O errors are no such proof. */
export class CorruptionError extends Error {
  override readonly name: string = "CorruptionError";
  readonly code = CODE;
  /** The corrupt table, if it is known. */
  table: string | undefined;
  /** The corrupt page, if it is known. */
  readonly page: number | undefined;
  /** Whether the page has only a part of one value, so that it can be freed without being read. */
  isInValue: boolean;
  /** Intact pages of the index and of the rows disagree. Either of the two may be wrong. */
  isMismatch = false;
  /** A majority of the members has other keys. */
  isOutvoted = false;
  /** The message with file and remedy, once the member has reported it. */
  report: string | undefined;
  /** Set by a scan that has failed at a large value: its key, and its last bytes if those are intact. */
  row: { readonly key: Uint8Array; readonly tail: Uint8Array | undefined } | undefined;

  constructor(message: string, { table, page, isInValue = false }: CorruptionPlace = {}) {
    super(message);
    this.table = table;
    this.page = page;
    this.isInValue = isInValue;
  }

  /** The fields that are passed to another thread. */
  get details(): CorruptionPlace {
    return { table: this.table, page: this.page, isInValue: this.isInValue };
  }

  /** Whether the corrupt table can be rebuilt from etcd's tables. */
  get isDerived(): boolean {
    return this.table !== undefined && !IRREPLACEABLE.has(this.table);
  }

  /** Names the table, unless a nested read has named another. */
  inTable(table: string): this {
    if (this.table !== undefined) return this;
    this.table = table;
    this.message = `${describeTable(table)}: ${this.message}`;
    return this;
  }
}

/** A page that LMDB cannot have written. */
export function corruptPage(page: number, problem: string): CorruptionError {
  return new CorruptionError(`page ${page}: ${problem}`, { page });
}

export function describeTable(table: string): string {
  return table === FREE_LIST || table === TABLE_LIST ? table : `table ${table}`;
}

/** The corruption that an error or one of its causes reports. */
export function corruptionIn(error: unknown): CorruptionError | undefined {
  if (error instanceof CorruptionError) return error;
  if (!(error instanceof Error)) return undefined;
  if (errorCode(error) === CODE)
    return new CorruptionError(error.message, Reflect.get(error, "details"));
  return corruptionIn(error.cause);
}

/** Whether a read has failed at a corrupt page, or at one that the disk cannot read. */
export function isUnreadable(error: unknown): error is Error {
  return error instanceof CorruptionError || error instanceof DiskError || isUnreadablePage(error);
}

/** Whether the disk has failed to read a page of the store. */
export function isUnreadablePage(error: unknown): error is Error {
  return error instanceof Error && Reflect.get(error, "isUnreadablePage") === true;
}

/** Undefined if the read fails with an error that `isUnreadable`. */
export function unlessUnreadable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (isUnreadable(error)) return undefined;
    throw error;
  }
}

/** Runs a read of overflow pages, and marks the corruption that it throws as `isInValue`. */
export function inValue<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (error instanceof CorruptionError) {
      error.isInValue = true;
      error.message = `a large value: ${error.message}`;
    }
    throw error;
  }
}

/** For a `catch` around a read of a table: returns the error, with the table if it reports corruption. */
export function withTable(error: unknown, table: string): unknown {
  return error instanceof CorruptionError ? error.inTable(table) : error;
}
