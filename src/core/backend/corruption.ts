// SPDX-License-Identifier: Apache-2.0

import { DiskError } from "../../base/contracts/disk.ts";
import { errorCode } from "../../base/system-error.ts";
import { ETCD_TABLES } from "./tables.ts";

/** An error keeps its `code` on the way from another thread, but not its class. */
const CODE = "ERR_STORE_CORRUPT";

/** The names of LMDB's own trees, where a table's name is expected. */
export const FREE_LIST = "the free list";
export const TABLE_LIST = "the list of tables";

const IRREPLACEABLE: ReadonlySet<string> = new Set([...ETCD_TABLES, TABLE_LIST]);

/** Proof that the store does not have the bytes that were written. I/O errors are no such proof. */
export class CorruptionError extends Error {
  override readonly name: string = "CorruptionError";
  readonly code = CODE;
  /** The corrupt table, if it is known. */
  table: string | undefined;
  /** The corrupt page, if it is known. */
  readonly page: number | undefined;
  /** Intact pages of the index and of the rows disagree. Either of the two may be wrong. */
  isMismatch = false;
  /** The message with file and remedy, once the member has reported it. */
  report: string | undefined;

  constructor(message: string, table?: string) {
    super(message);
    this.table = table;
    // Only the message passes between threads, and from one start to the next.
    const [, page] = /\bpage (\d+): /.exec(message) ?? [];
    this.page = page === undefined ? undefined : Number(page);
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
  return new CorruptionError(`page ${page}: ${problem}`);
}

export function describeTable(table: string): string {
  return table === FREE_LIST || table === TABLE_LIST ? table : `table ${table}`;
}

/** The corruption that an error or one of its causes reports. */
export function corruptionIn(error: unknown): CorruptionError | undefined {
  if (error instanceof CorruptionError) return error;
  if (!(error instanceof Error)) return undefined;
  if (errorCode(error) === CODE) return new CorruptionError(error.message);
  return corruptionIn(error.cause);
}

/** Undefined for a corrupt page, and for one that the disk cannot read. */
export function unlessUnreadable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof CorruptionError || error instanceof DiskError) return undefined;
    throw error;
  }
}

/** For a `catch` around a read of a table: returns the error, with the table if it reports corruption. */
export function withTable(error: unknown, table: string): unknown {
  return error instanceof CorruptionError ? error.inTable(table) : error;
}
