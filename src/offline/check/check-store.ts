// SPDX-License-Identifier: Apache-2.0

import { basename, join } from "node:path";
import { type Disk, DiskError, type DiskFile } from "../../base/contracts/disk.ts";
import {
  CorruptionError,
  type EtcdTable,
  etcdValue,
  hasCorruptMeta,
  type LmdbFile,
  readStore,
  SalvageReader,
  unlessUnreadable,
} from "../../core/backend/index.ts";
import { BoltError, BoltReader, checkBolt } from "../../core/bolt/index.ts";
import { diskCause, diskRemedy } from "../disk-problem.ts";
import { type Findings, REMEDY_RESTORE, remedyFor } from "../finding.ts";
import { parses } from "../salvage/row-parses.ts";

/** The applied state of a member, in either program's store. */
export interface StoreRows {
  readonly path: string;
  readonly get: (table: EtcdTable, key: Uint8Array) => Uint8Array | undefined;
  /** Passes on rows in key order, valid only during the call; `false` ends the scan. */
  readonly each: (
    table: EtcdTable,
    visit: (key: Uint8Array, value: Uint8Array) => boolean | undefined,
  ) => void;
  /** The file of our own store, with its additional tables. */
  readonly lmdb: { readonly file: DiskFile; readonly rows: LmdbFile } | undefined;
}

/** Whether to check every page before the store is used. */
export type StoreDepth = "all-pages" | "as-needed";

/**
 * Opens the store of a member, runs the check if its pages are valid, and closes it. Errors go into
 * `findings`.
 */
export async function withStore(
  disk: Disk,
  snap: string,
  findings: Findings,
  depth: StoreDepth,
  use: (store: StoreRows) => Promise<void>,
): Promise<"none" | "found"> {
  try {
    const path = storeFileIn(disk, snap);
    if (path === undefined) return "none";
    await withStoreFile(disk, path, findings, depth, use);
  } catch (error) {
    reportUnreadable(error, findings);
  }
  return "found";
}

/** The file of a member's store: our own, or else etcd's database; undefined if it has neither. */
export function storeFileIn(disk: Disk, snap: string): string | undefined {
  const own = join(snap, "store.lmdb", "data.mdb");
  if ((disk.stat(own)?.size ?? 0) > 0) return own;
  const database = join(snap, "db");
  return disk.stat(database) && database;
}

export function isOwnStore(file: string): boolean {
  return basename(file) === "data.mdb";
}

/** Like `withStore`, for a file of either program. */
export async function withStoreFile(
  disk: Disk,
  path: string,
  findings: Findings,
  depth: StoreDepth,
  use: (store: StoreRows) => Promise<void>,
): Promise<void> {
  try {
    using file = disk.open(path, "read");
    await (isOwnStore(path) ? useLmdb : useBolt)(file, findings, depth, use);
  } catch (error) {
    reportUnreadable(error, findings);
  }
}

/** Undefined if not even the list of tables can be read. */
export function withSalvageReader<T>(
  disk: Disk,
  path: string,
  use: (reader: SalvageReader) => T,
  options?: { readonly correctsBits: boolean },
): T | undefined {
  return unlessUnreadable(() => {
    using file = disk.open(path, "read");
    return use(new SalvageReader(file, { ...options, parses }));
  });
}

function reportUnreadable(error: unknown, findings: Findings): void {
  if (!(error instanceof DiskError)) throw error;
  findings.error(error.path, `cannot read it: ${diskCause(error)}`, diskRemedy(error));
}

async function useLmdb(
  file: DiskFile,
  findings: Findings,
  depth: StoreDepth,
  use: (store: StoreRows) => Promise<void>,
): Promise<void> {
  const { path } = file;
  try {
    const lmdb = readStore(file);
    if (hasCorruptMeta(file))
      findings.warning(path, "a meta page is corrupt", "the member rewrites it when it starts");
    const before = findings.errors;
    if (depth === "all-pages") {
      lmdb.check((problem, place) => {
        findings.error(path, problem, remedyFor(new CorruptionError(problem, place)));
      });
    }
    if (findings.errors > before) return;
    if (depth === "all-pages") checkFreePages(lmdb, path, findings);
    await use({
      path,
      get: (table, key) => {
        const row = lmdb.get(table, key);
        return row === undefined ? undefined : etcdValue(table, row);
      },
      each: (table, visit) => {
        lmdb.each(table, (key, row) => visit(key, etcdValue(table, row)));
      },
      lmdb: { file, rows: lmdb },
    });
  } catch (error) {
    if (!(error instanceof CorruptionError)) throw error;
    findings.error(path, error.message, REMEDY_RESTORE);
  }
}

/** The rows are intact, so a defragmentation, which copies only them, repairs the free list. */
function checkFreePages(lmdb: LmdbFile, path: string, findings: Findings): void {
  const { errors, leakedPages } = lmdb.accountForPages();
  for (const problem of errors) {
    const remedy = "run `util defrag` before the member starts: its next writes may corrupt rows";
    findings.error(path, `the free list: ${problem}`, remedy);
  }
  if (leakedPages === 0) return;
  const problem = `pages that are neither used nor free: ${leakedPages}`;
  findings.warning(path, problem, "they only take space, which `util defrag` frees");
}

async function useBolt(
  file: DiskFile,
  findings: Findings,
  depth: StoreDepth,
  use: (store: StoreRows) => Promise<void>,
): Promise<void> {
  const { path } = file;
  try {
    const reader = new BoltReader(file);
    const wrong = depth === "all-pages" ? checkBolt(reader).findings : [];
    for (const { page, problem } of wrong) {
      findings.error(
        path,
        page === undefined ? problem : `page ${page} ${problem}`,
        REMEDY_RESTORE,
      );
    }
    if (wrong.length > 0) return;
    await use({
      path,
      get: (table, key) => reader.bucket(table)?.get(key),
      each: (table, visit) => {
        const cursor = reader.bucket(table)?.cursor();
        for (let found = cursor?.first(); cursor !== undefined && found; found = cursor.next()) {
          if (visit(cursor.key, cursor.value) === false) return;
        }
      },
      lmdb: undefined,
    });
  } catch (error) {
    if (!(error instanceof BoltError)) throw error;
    const page = error.page === undefined ? "" : `page ${error.page} `;
    findings.error(path, `${page}${error.problem}`, REMEDY_RESTORE);
  }
}
