// SPDX-License-Identifier: Apache-2.0

import { expect, test, vi } from "vitest";
import { MemoryDisk, openMemoryBackend } from "../backend/index.ts";
import { LARGE_INDEX } from "./row-writer.ts";
import { MvccStore } from "./store.ts";

const VALUE = Buffer.alloc(LARGE_INDEX.inlineBytesMax, "v");
const KEYS = ["a", "b", "c"];

/** A store whose index counts so many further keys. */
function opened(disk: MemoryDisk, keys: number) {
  const backend = openMemoryBackend(disk);
  const rows = backend.committedRows.bind(backend);
  vi.spyOn(backend, "committedRows").mockImplementation(
    (table) => rows(table) + (table === "head" ? keys : 0),
  );
  const store = new MvccStore(backend);
  const isInline = (key: string): boolean =>
    (backend.get("head", Buffer.from(key))?.length ?? 0) > VALUE.length;
  return { backend, store, isInline };
}

function expectIntact(store: MvccStore): void {
  for (const key of KEYS) {
    expect(Buffer.from(store.head(Buffer.from(key))?.value ?? [])).toEqual(VALUE);
  }
  for (const check = store.beginIndexCheck(); check.step(); );
}

test.each([
  ["after a flush", true, [true, false, false]],
  ["after a crash", false, [true, true, true]],
])("a large index leaves out values, and a small one reads it %s", async (_, flushes, inline) => {
  const disk = new MemoryDisk();
  const large = opened(disk, LARGE_INDEX.keys);
  for (const key of KEYS) {
    const txn = large.store.write();
    txn.put(Buffer.from(key), VALUE, 0n);
    txn.end();
  }
  expect(KEYS.map(large.isInline)).toEqual([true, false, false]);
  expectIntact(large.store);
  if (flushes) large.backend.wantIndex();
  await large.backend.commit();

  const small = opened(disk, 0);
  expect(KEYS.map(small.isInline)).toEqual(inline);
  expectIntact(small.store);
});
