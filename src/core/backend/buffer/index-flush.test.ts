// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { type Backend, openLmdbBackend, openMemoryBackend } from "../index.ts";
import { INDEX_OPERATIONS } from "../limits.ts";
import { MemoryDisk } from "../memory.ts";
import { TABLE_NUMBERS } from "../tables.ts";
import { OperationLog } from "./operation-log.ts";
import { SortedOperations } from "./sorted-operations.ts";

const ALL = new Uint8Array(0);
const keyOf = (number: number): Buffer => Buffer.from(`key-${String(number).padStart(6, "0")}`);

function commitEntry(backend: Backend, entry: number): Promise<unknown> {
  backend.put("auth", keyOf(entry), ALL);
  backend.indexRevision = entry;
  backend.setConsistentIndex(entry, 1);
  return backend.commit();
}

/** A backend whose flush of three keys waits before each operation until `step` is called. */
async function flushing() {
  const disk = new MemoryDisk();
  let gate = Promise.withResolvers<void>();
  const options = { indexOperations: 3, beforeIndexOperation: () => gate.promise };
  const backend = openMemoryBackend(disk, options);
  for (const number of [3, 1, 2]) backend.put("head", keyOf(number), ALL, "absent");
  await commitEntry(backend, 1);
  const step = async (): Promise<void> => {
    const { resolve } = gate;
    gate = Promise.withResolvers();
    resolve();
    await new Promise(setImmediate);
  };
  return { disk, backend, step, open: () => gate.resolve(), fail: (e: Error) => gate.reject(e) };
}

describe("a flush of the index", () => {
  // Ten writes stand for `INDEX_OPERATIONS`.
  it.each([
    [0.5, 10],
    [1.5, 15],
    [3, 30],
    [100, 40],
  ])("waits for as many writes as there are keys, within limits: %d", async (factor, writes) => {
    const disk = new MemoryDisk();
    const heads = disk.tables[TABLE_NUMBERS.head] as { readonly size: number };
    vi.spyOn(heads, "size", "get").mockReturnValue(factor * INDEX_OPERATIONS);
    const backend = openMemoryBackend(disk, { indexOperations: 10 });
    for (let entry = 1; entry <= writes; entry++) {
      backend.put("head", keyOf(entry), ALL, "absent");
      await commitEntry(backend, entry);
      await backend.indexWritten();
    }
    expect(backend.durableIndexRevision).toBe(writes);
  });

  it("does not delay commits, and counts stay right after each of its operations", async () => {
    const { disk, backend, step } = await flushing();
    for (let entry = 2; backend.durableIndexRevision === 0; entry++) {
      await commitEntry(backend, entry);
      expect(openMemoryBackend(disk).boundary.consistentIndex).toBe(entry);
      expect(openMemoryBackend(disk).indexRevision).toBe(0);
      expect(backend.count("head", ALL, undefined)).toBe(3);
      expect(backend.count("head", ALL, keyOf(2))).toBe(1);
      expect(backend.count("head", keyOf(2), undefined)).toBe(2);
      await step();
    }
    expect(openMemoryBackend(disk).indexRevision).toBe(1);
  });

  it("is followed by another one if a commit needs the whole index", async () => {
    const { disk, backend, open } = await flushing();
    backend.put("head", keyOf(4), ALL, "absent");
    backend.wantIndex();
    const committed = commitEntry(backend, 2);
    open();
    await committed;
    expect(openMemoryBackend(disk).indexRevision).toBe(2);
    expect(openMemoryBackend(disk).count("head", ALL, undefined)).toBe(4);
  });

  it("delays the commit of a full buffer, which would otherwise free nothing", async () => {
    const { backend, open } = await flushing();
    backend.limitBuffer(64);
    expect(backend.isFull).toBe(true);
    const committed = backend.commit();
    open();
    await committed;
    expect(backend.isFull).toBe(false);
  });

  it("that fails asks for a commit, which reports it", async () => {
    const { backend, fail } = await flushing();
    fail(new Error("no space left"));
    await backend.indexWritten();
    expect(backend.wantsCommit).toBe(true);
    await expect(backend.commit()).rejects.toThrow("commit to the backend: no space left");
    expect(backend.durableIndexRevision).toBe(0);
  });

  it("into LMDB in several parts allows commits, counts and a defragmentation", async () => {
    const directory = mkdtempSync(join(tmpdir(), "flush-"));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const store = join(directory, "store");
    const backend = await openLmdbBackend(store, { indexOperations: 100, indexPartBytes: 500_000 });
    const keys = 4000;
    for (let at = 0; at < keys; at++) {
      backend.put("head", keyOf((at * 7919) % keys), Buffer.alloc(500), "absent");
    }
    await commitEntry(backend, 1);
    const defragmented = backend.defragment();
    let entry = 1;
    while (backend.durableIndexRevision === 0) {
      await commitEntry(backend, ++entry);
      expect(backend.count("head", ALL, undefined)).toBe(keys);
      expect(backend.count("head", keyOf(1000), keyOf(3000))).toBe(2000);
    }
    expect(entry).toBeGreaterThan(3);
    await defragmented;
    await backend.close();
    const again = await openLmdbBackend(store);
    expect([again.committedRows("head"), again.committedRows("auth")]).toEqual([keys, entry]);
    await again.close();
  });
});

it("sorts operations by table and by the whole key", async () => {
  const key = fc.string({ unit: fc.constantFrom("\0", "a", "/registry/", "\x7f"), minLength: 1 });
  const row = fc.tuple(fc.nat(2), key).map((parts) => parts.join(""));
  await fc.assert(
    fc.property(fc.uniqueArray(row, { maxLength: 60 }), (rows) => {
      const log = new OperationLog();
      for (const each of rows) log.appendDelete(Number(each[0]), Buffer.from(each.slice(1)));
      const sorted = new SortedOperations(log.chunks());
      const found = rows.map((_, place) => sorted.rowAt(place));
      const texts = found.map((each) => `${each?.table}${Buffer.from(each?.key ?? ALL)}`);
      expect(texts).toEqual(rows.toSorted());
    }),
  );
});
