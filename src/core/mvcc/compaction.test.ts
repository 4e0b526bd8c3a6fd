// SPDX-License-Identifier: Apache-2.0

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { EMPTY_BYTES } from "../../base/bytes.ts";
import { encodeRevision } from "../../base/revision-key.ts";
import { type Backend, openMemoryBackend } from "../backend/index.ts";
import { MemoryDisk } from "../backend/memory.ts";
import { DeleteQueue } from "./delete-queue.ts";
import { MvccStore } from "./index.ts";

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");

test("rows leave the queue in the order of the table", async () => {
  const row = fc.tuple(fc.oneof(fc.nat(20), fc.maxSafeNat()), fc.nat(3), fc.boolean());
  await fc.assert(
    fc.property(fc.array(row, { maxLength: 200 }), (rows) => {
      const queue = new DeleteQueue();
      for (const each of rows) queue.add(...each);
      const taken = rows.map(() => hex(queue.take()));
      expect(taken).toEqual(rows.map((each) => hex(encodeRevision(...each))).sort());
      expect(queue.size).toBe(0);
    }),
  );
});

/** A store after these changes, each of a key's number and whether it is a put. */
function storeAfter(changes: readonly (readonly [number, boolean])[], disk = new MemoryDisk()) {
  const backend = openMemoryBackend(disk);
  const store = new MvccStore(backend);
  for (const [key, isPut] of changes) {
    const txn = store.write();
    if (isPut) txn.put(Uint8Array.of(key + 1), EMPTY_BYTES, 0n);
    else txn.deleteRange(Uint8Array.of(key + 1), EMPTY_BYTES);
    txn.end();
  }
  return { backend, store };
}

/** Commits after each small step, and returns the rows that remain. */
async function run(backend: Backend, store: MvccStore, steps = Infinity): Promise<string[]> {
  for (let step = 0; step < steps && store.isCompacting; step++) {
    store.compactStep({ maxOperations: 3, maxPages: 2 });
    await backend.commit();
    await backend.indexWritten();
  }
  const rows: string[] = [];
  backend.forEach("key", (key) => rows.push(hex(key)));
  return rows;
}

test("compactions that wait, or that a crash interrupts, leave the same rows as one by one", async () => {
  const changes = fc.array(fc.tuple(fc.nat(5), fc.boolean()), { minLength: 20, maxLength: 60 });
  const targets = fc.uniqueArray(fc.nat(100), { minLength: 1, maxLength: 4 });
  await fc.assert(
    fc.property(changes, targets, fc.nat(60), async (all, percents, steps) => {
      const { currentRevision } = storeAfter(all).store;
      const unordered = percents.map(
        (percent) => Math.ceil((currentRevision * percent) / 100) || 1,
      );
      const revisions = [...new Set(unordered)].sort((a, b) => a - b);
      const single = storeAfter(all);
      let expected: string[] = [];
      for (const revision of revisions) {
        expect(single.store.compact(revision)).toBe("ok");
        expected = await run(single.backend, single.store);
      }
      const disk = new MemoryDisk();
      const { backend, store } = storeAfter(all, disk);
      for (const revision of revisions) store.compact(revision);
      await backend.commit();
      await run(backend, store, steps);
      const restarted = openMemoryBackend(disk);
      expect(await run(restarted, new MvccStore(restarted))).toEqual(expected);
    }),
  );
});
