// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { closeSync, openSync, readFileSync, writeSync } from "node:fs";
import { join } from "node:path";
import { open } from "lmdb";
import { expect, test } from "vitest";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { MvccStore } from "../mvcc/index.ts";
import { EMPTY_DATA_BYTES } from "./data-bytes.ts";
import { type Backend, ETCD_TABLES, openLmdbBackend, openMemoryBackend } from "./index.ts";

const VALUE_BYTES = [0, 30, 450, 900, 2100, 4200, 70_000];
const KEYS = 140;

function putAll(store: MvccStore, valueBytes = VALUE_BYTES): void {
  for (let at = 0; at < KEYS; at++) {
    const txn = store.write();
    const value = Buffer.alloc(valueBytes[at % valueBytes.length] ?? 0, "v");
    txn.put(Buffer.from(`/key/${at}`), value, BigInt(at % 2));
    txn.end();
  }
}

/** The least that etcd needs for the rows. */
function etcdBytes(backend: Backend): number {
  let bytes = EMPTY_DATA_BYTES;
  for (const table of ETCD_TABLES) {
    backend.forEach(table, (key, value) => {
      bytes += 16 + key.length + value.length;
    });
  }
  return bytes;
}

async function writeAndCompact(backend: Backend, valueBytes: number[]): Promise<void> {
  const store = new MvccStore(backend);
  for (let round = 0; round < 3; round++) {
    putAll(store, valueBytes);
    backend.put("lease", Uint8Array.of(1), new Uint8Array(10 + round));
    backend.put("lease", Uint8Array.of(2), new Uint8Array(20));
    backend.delete("lease", Uint8Array.of(2));
    backend.delete("lease", Uint8Array.of(3));
    await backend.commit();
  }
  store.compact(2 * KEYS + 10);
  while (store.isCompacting) {
    store.compactStep({ maxOperations: 100 });
    await backend.commit();
    await backend.indexWritten();
  }
}

test.each([
  ["short rows", VALUE_BYTES.slice(0, 4), 0],
  ["rows of all sizes", VALUE_BYTES, 2 * KEYS * 8],
])(
  "%s count as in etcd, also after a defragmentation and a restart",
  async (_, sizes, trailerBytesMax) => {
    const path = join(tempDir(), "store");
    const [backend, inMemory] = [await openLmdbBackend(path), openMemoryBackend()];
    for (const each of [backend, inMemory]) await writeAndCompact(each, sizes);
    const { dataBytes } = backend;
    expect(dataBytes).toBe(inMemory.dataBytes);
    expect(dataBytes).toBeGreaterThanOrEqual(etcdBytes(backend));
    expect(dataBytes).toBeLessThanOrEqual(etcdBytes(backend) + trailerBytesMax);
    await backend.defragment();
    expect(backend.dataBytes).toBe(dataBytes);
    await backend.close();
    const reopened = await openLmdbBackend(path);
    expect(reopened.dataBytes).toBe(dataBytes);
    await reopened.close();
  },
);

test("puts count at once, and neither their commit nor the flush of the index changes that", async () => {
  const backend = await openLmdbBackend(join(tempDir(), "store"));
  putAll(new MvccStore(backend), [450]);
  const expected = etcdBytes(backend);
  expect(backend.dataBytes).toBe(expected);
  backend.wantIndex();
  await backend.commit();
  expect(backend.indexBacklogBytes).toBe(0);
  expect(backend.dataBytes).toBe(expected);
  await backend.close();
});

async function closedStore(): Promise<{ path: string; dataBytes: number }> {
  const path = join(tempDir(), "store");
  const backend = await openLmdbBackend(path);
  const store = new MvccStore(backend);
  putAll(store);
  backend.put("lease", Uint8Array.of(1), Buffer.from("a lease"));
  await backend.commit();
  const { dataBytes } = backend;
  await backend.close();
  return { path, dataBytes };
}

/** Adds a row of 17 data bytes, as a release would that does not know the sum. */
async function writeAsEarlierRelease(path: string): Promise<void> {
  const root = open({ path, noSubdir: false, maxDbs: 32 });
  const alarms = root.openDB({ name: "alarm", encoding: "binary", keyEncoding: "binary" });
  root.transactionSync(() => alarms.putSync(Buffer.of(1), Buffer.alloc(0)));
  await root.close();
}

/** Returns a function that restores the page. */
function zeroLeasePage(path: string): () => void {
  const file = join(path, "data.mdb");
  const intact = readFileSync(file);
  const start = 4096 * Math.floor(intact.indexOf("a lease") / 4096);
  const write = (page: Buffer): void => {
    const descriptor = openSync(file, "r+");
    writeSync(descriptor, page, 0, 4096, start);
    closeSync(descriptor);
  };
  write(Buffer.alloc(4096));
  return () => write(intact.subarray(start));
}

test("a store is counted again after an earlier release has written to it", async () => {
  const { path, dataBytes } = await closedStore();
  await writeAsEarlierRelease(path);
  const backend = await openLmdbBackend(path);
  expect(backend.dataBytes).toBe(dataBytes + 17);
  await backend.close();
});

test("opening reads no rows if the sum is stored, and estimates it if they are corrupt", async () => {
  const { path, dataBytes } = await closedStore();
  zeroLeasePage(path);
  const stored = await openLmdbBackend(path);
  expect(stored.dataBytes).toBe(dataBytes);
  await stored.close();
  await writeAsEarlierRelease(path);
  const estimated = await openLmdbBackend(path);
  expect(estimated.dataBytes).toBeGreaterThan(dataBytes);
  expect(estimated.dataBytes).toBeLessThan(1.3 * dataBytes);
  await estimated.close();
});

test("commits do not store an estimate, so the rows are counted once they can be read", async () => {
  const { path, dataBytes } = await closedStore();
  await writeAsEarlierRelease(path);
  const restore = zeroLeasePage(path);
  const estimated = await openLmdbBackend(path);
  expect(estimated.dataBytes).toBeGreaterThan(dataBytes + 17);
  restore();
  for (const key of [2, 3]) {
    estimated.put("alarm", Uint8Array.of(key), new Uint8Array(0));
    await estimated.commit();
  }
  await estimated.close();
  const counted = await openLmdbBackend(path);
  expect(counted.dataBytes).toBe(dataBytes + 3 * 17);
  await counted.close();
});
