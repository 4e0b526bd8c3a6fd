// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// The checks of a store before it is opened; the file is read and never changed.

import { readFileSync, statSync, truncateSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { expect, test } from "vitest";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { type Backend, openLmdbBackend } from "../../core/backend/index.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { checkStore } from "./check-store.ts";
import { DataDirError, type DataPaths, dataPaths } from "./data-dir.ts";

const PAGE_BYTES = 4096;
const KIND_AT = 18;
const BRANCH = 1;
const disk = new NodeDisk();

async function writtenStore(write: (backend: Backend) => void): Promise<DataPaths> {
  const paths = dataPaths(tempDir(), undefined);
  disk.makeDirectory(paths.store, 0o700);
  const backend = await openLmdbBackend(paths.store);
  write(backend);
  await backend.commit();
  await backend.close();
  return paths;
}

const rowsOf = (rows: number) => (backend: Backend) => {
  for (let row = 0; row < rows; row++) {
    backend.put("meta", Buffer.from(`row ${row}`), Buffer.alloc(300));
  }
};

/** Why a start is refused; undefined if it is not. The file is unchanged. */
function refusal(paths: DataPaths): string | undefined {
  const before = readFileSync(paths.storeFile, "latin1");
  try {
    checkStore(disk, paths);
    return undefined;
  } catch (error) {
    if (!(error instanceof DataDirError)) throw error;
    expect(readFileSync(paths.storeFile, "latin1") === before).toBe(true);
    expect(error.message).not.toContain("\n");
    return error.message;
  }
}

test.each([0, 1, 1000])("a store of %d rows passes", async (rows) => {
  expect(refusal(await writtenStore(rowsOf(rows)))).toBeUndefined();
});

test("a missing and an empty file are a store to be", () => {
  const paths = dataPaths(tempDir(), undefined);
  expect(() => checkStore(disk, paths)).not.toThrow();
  disk.makeDirectory(dirname(paths.storeFile), 0o700);
  writeFileSync(paths.storeFile, "");
  expect(refusal(paths)).toBeUndefined();
});

test("other bytes, a lost end and corrupted pages are told with file, page, cause and fix", async () => {
  const paths = await writtenStore(rowsOf(1000));
  const path = paths.storeFile;
  const whole = readFileSync(path);
  const told = (page: string, problem: string): string =>
    `the store ${path} is corrupt: page ${page}: ${problem}; start the member with --rejoin to ` +
    "replace its data from the other members, or, if there are none, run etcdx util " +
    `recover --salvage, or restore a backup (for details, run etcdx util check ` +
    `--data-dir ${paths.data})`;
  for (const text of ["short", "x".repeat(20_000)]) {
    writeFileSync(path, text);
    expect(refusal(paths)).toBe(told("0", "is not the start of a store of etcdx"));
  }
  writeFileSync(path, whole);
  truncateSync(path, 8192);
  expect(refusal(paths)).toMatch(/page \d+: is beyond the end of the file, which has 8192 bytes; /);
  truncateSync(path, PAGE_BYTES);
  truncateSync(path, statSync(path).size * 2);
  expect(refusal(paths)).toMatch(/is corrupt: page \d+: is beyond the end of the file, /);
  const branch = Array.from({ length: whole.length / PAGE_BYTES }, (_, page) => page).findLast(
    (page) => page > 1 && whole.readUInt16LE(page * PAGE_BYTES + KIND_AT) === BRANCH,
  );
  const at = (branch ?? 0) * PAGE_BYTES;
  writeFileSync(path, Buffer.from(whole).fill(0, at, at + PAGE_BYTES));
  expect(refusal(paths)).toBe(told(String(branch), "does not match its checksum"));
});

test("a file that is a directory is told", () => {
  const paths = dataPaths(tempDir(), undefined);
  disk.makeDirectory(paths.storeFile, 0o700);
  const start = `cannot open the store ${paths.storeFile} (`;
  expect(() => checkStore(disk, paths)).toThrow(start);
});
