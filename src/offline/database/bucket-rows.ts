// SPDX-License-Identifier: Apache-2.0

import { basename, dirname, join, resolve } from "node:path";
import type { Disk } from "../../base/contracts/disk.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { type RowRevision, readRevisionKey } from "../../base/revision-key.ts";
import {
  ETCD_TABLES,
  type EtcdTable,
  etcdValue,
  LmdbFile,
  lmdbFormat,
  WholeHash,
} from "../../core/backend/index.ts";
import { type BoltReader, scanLeafPages } from "../../core/bolt/index.ts";
import { databaseHash } from "../../core/etcd-db/index.ts";
import { type OpenDatabase, readDatabase, readOwnStore } from "./database-file.ts";

const OWN_FILE = lmdbFormat.DATA_FILE;

/** A file with etcd's buckets: a database of etcd, or our own store. */
export interface BucketsFile extends OpenDatabase {
  readonly kind: "go" | "etcdx";
}

/**
 * The file for a path: one that ends in `db` is a database; in a data directory it is the member's
 * store, of either program.
 */
export function findBuckets(options: OpenDatabase): BucketsFile {
  const { path } = options;
  const own = findOwnStore(options);
  if (own !== undefined) return { ...options, path: own, kind: "etcdx" };
  return {
    ...options,
    path: /(db|\.gz|\.zip|\.zst)$/.test(path) ? path : join(path, "member/snap/db"),
    kind: "go",
  };
}

/**
 * Our own store for a path: its file, its directory or the data directory, or the database that a
 * member of etcd would have in its place.
 */
export function findOwnStore({ disk, path }: OpenDatabase): string | undefined {
  if (basename(path) === OWN_FILE) return path;
  const places = [join(path, OWN_FILE), join(path, "member/snap/store.lmdb", OWN_FILE)];
  if (basename(path) === "db" && !isFile(disk, path)) {
    places.push(join(dirname(path), "store.lmdb", OWN_FILE));
  }
  return places.find((place) => isFile(disk, place));
}

function isFile(disk: Disk, path: string): boolean {
  try {
    return disk.stat(resolve(path))?.isDirectory === false;
  } catch {
    // The path contains a file instead of a directory, or is not accessible; opening it reports the
    // error.
    return false;
  }
}

function read<T>(
  file: BucketsFile,
  ofDatabase: (reader: BoltReader) => T,
  ofStore: (store: LmdbFile) => T,
): Promise<T> {
  if (file.kind === "go") return readDatabase(file, ofDatabase);
  // These tools show what is in the file, also in free and corrupt pages.
  return readOwnStore(file, ofStore, (bytes) => new LmdbFile(bytes));
}

/** The names of the buckets, in byte order. */
export function listBuckets(file: BucketsFile): Promise<readonly string[]> {
  return read<readonly string[]>(file, (reader) => [...reader.bucketNames()], tablesOf);
}

/** Our own tables are left out: they are derived from the others. */
function tablesOf(store: LmdbFile): readonly EtcdTable[] {
  return ETCD_TABLES.filter((name) => store.tables.has(name));
}

/** Called per pair of a bucket; the arguments are valid only during the call. */
export type TakePair = (key: Uint8Array, value: Uint8Array) => void;

/** Passes on the pairs of a bucket, in descending order, at most `limit` of them if it is not 0. */
export function eachRow(
  file: BucketsFile,
  bucket: string,
  limit: number,
  take: TakePair,
): Promise<void> {
  let count = 0;
  const takeMore = (key: Uint8Array, value: Uint8Array): boolean => {
    take(key, value);
    count++;
    return count !== limit;
  };
  return read(
    file,
    (reader) => {
      const found = reader.bucket(bucket);
      if (found === undefined) throw missingBucket(file, bucket, [...reader.bucketNames()]);
      const cursor = found.cursor();
      for (let more = cursor.last(); more; more = cursor.previous()) {
        if (!takeMore(cursor.key, cursor.value)) return;
      }
    },
    (store) => {
      const table = tablesOf(store).find((name) => name === bucket);
      if (table === undefined) throw missingBucket(file, bucket, tablesOf(store));
      store.eachBackwards(table, (key, row) => takeMore(key, etcdValue(table, row)));
    },
  );
}

function missingBucket({ path }: BucketsFile, bucket: string, names: readonly string[]) {
  return new OperatingError(
    `${path} has no bucket "${bucket}"; its buckets are ${names.join(", ")}`,
  );
}

/** The position of a row: element `index` of the page's `count`. */
export interface PagePosition {
  readonly page: number;
  readonly index: number;
  readonly count: number;
}

/**
 * Passes on every row of the key space at or above a revision that is on any page, including free
 * ones: so also rows that were deleted or rewritten since.
 */
export function scanRows(
  file: BucketsFile,
  fromRevision: number,
  take: (place: PagePosition, key: Uint8Array, value: Uint8Array) => void,
): Promise<void> {
  const revision: RowRevision = { main: 0, sub: 0, isTombstone: false };
  const isWanted = (bytes: Uint8Array, start: number, end: number): boolean =>
    readRevisionKey(bytes, start, end, revision) && revision.main >= fromRevision;
  return read(
    file,
    (reader) =>
      scanLeafPages(reader, (pair) => {
        const { bytes, keyStart, keyEnd, valueEnd } = pair;
        if (pair.isBucket || !isWanted(bytes, keyStart, keyEnd)) return;
        take(pair, bytes.subarray(keyStart, keyEnd), bytes.subarray(keyEnd, valueEnd));
      }),
    (store) =>
      store.scan((place, key, row) => {
        if (isWanted(key, 0, key.length)) take(place, key, etcdValue("key", row));
      }),
  );
}

/** The hash over everything except for the rows that differ between members. */
export function wholeHash(file: BucketsFile): Promise<number> {
  return read(file, databaseHash, storeHash);
}

function storeHash(store: LmdbFile): number {
  const whole = new WholeHash({
    scan: (table, _from, _to, visit) =>
      store.each(table, (key, row) => visit(key, 0, key.length, row, 0, row.length)),
    close: () => {},
  });
  for (;;) {
    // Every scan begins at the first row, so each table has to be one step.
    const hash = whole.step(Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY);
    if (hash !== undefined) return hash;
  }
}
