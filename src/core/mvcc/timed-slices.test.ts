// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { SeededRandom } from "../../../test/support/harness/seeded-random.ts";
import { openMemoryBackend, READ_SLICE_MS } from "../backend/index.ts";
import { type KvView, MvccStore, type RangeReader } from "./index.ts";

const ALL = Uint8Array.of(0);
const BUDGET = { rows: 1000, pairs: 1000, bytes: Number.POSITIVE_INFINITY };
/** The timer is checked at every fourth row, of the keys that exist and of the deleted ones. */
const SLICE_ROWS_MAX = 6;

/** With a slow disk, a slice's time is over whenever the store reads the clock. */
function storeWith(disk: "fast" | "slow", backend = openMemoryBackend()): MvccStore {
  let nowMs = 0;
  const clock = { monotonicMs: () => (nowMs += disk === "slow" ? READ_SLICE_MS : 0) };
  const store = new MvccStore(backend, { clock });
  const random = new SeededRandom(4);
  for (let revision = 0; revision < 300; revision++) {
    const txn = store.write();
    const key = Buffer.from(`key ${random.intBelow(80)}`);
    if (random.chance(30)) txn.deleteRange(key, new Uint8Array(0));
    else txn.put(key, random.bytes(random.chance(20) ? 2000 : 10), 0n);
    txn.end();
  }
  return store;
}

const [fast, slow] = [storeWith("fast"), storeWith("slow")];

test.each([0, 100, 200])(
  "a range at revision %d is read in short slices, with the same pairs",
  (revision) => {
    const { kvs } = fast.range(ALL, ALL, { revision, limit: 0 }) as {
      kvs: readonly KvView[];
    };
    const expected = kvs.map(({ bytes }) => Buffer.from(bytes).toString("hex"));
    const readers = {
      views: (reader: RangeReader, add: (bytes: Uint8Array) => void) => {
        for (const { bytes } of reader.read(BUDGET) as typeof kvs) add(bytes);
      },
      sink: (reader: RangeReader, add: (bytes: Uint8Array) => void) => {
        reader.readInto(BUDGET, (buffer, start, end) => add(buffer.subarray(start, end)));
      },
    };
    for (const read of Object.values(readers)) {
      const reader = slow.reader(ALL, ALL, {
        revision,
        keysOnly: false,
        holds: false,
      }) as RangeReader;
      const pairs: string[] = [];
      while (!reader.done) {
        const before = pairs.length;
        read(reader, (bytes) => pairs.push(Buffer.from(bytes).toString("hex")));
        expect(pairs.length - before).toBeLessThanOrEqual(SLICE_ROWS_MAX);
      }
      expect(pairs).toEqual(expected);
    }
    expect(expected.length).toBeGreaterThan(30);
  },
);

test.each([
  ["fast", 1],
  ["slow", 6],
] as const)("on a %s disk, the 21 keys of a lease are deleted in %d steps", (disk, count) => {
  const store = storeWith(disk);
  const keys = Array.from({ length: 21 }, (_, at) => Buffer.from(`leased ${at + 10}`));
  const puts = store.write();
  for (const key of keys) puts.put(key, key, 7n);
  puts.end();
  const txn = store.write();
  expect([...txn.deleteKeysOf(7n, 1000)].length + 1).toBe(count);
  expect(txn.end().events).toHaveLength(keys.length);
  expect(store.keysOfLease(7n)).toEqual([]);
});

test("a slice of history ends by time, unless it is short", () => {
  const query = { from: 2, to: 200, eventsMax: 1000, rowsMax: 1000, bytesMax: 1e9 };
  expect(fast.eventsFrom(query).nextRevision).toBe(201);
  expect(slow.eventsFrom(query).nextRevision).toBe(2 + 35);
});

test("history without a limit of rows is read whole, as the initial fingerprint needs", () => {
  const query = { from: 2, to: 200, eventsMax: 1000, rowsMax: Infinity, bytesMax: Infinity };
  expect(slow.eventsFrom(query).nextRevision).toBe(201);
});

test("a compaction and its hash take more steps, and have the same result", async () => {
  const compact = async (disk: "fast" | "slow") => {
    const backend = openMemoryBackend();
    const store = storeWith(disk, backend);
    store.compact(200);
    let steps = 0;
    for (; !store.compactStep({ maxOperations: 1000 }).done; steps++) await backend.commit();
    return { steps, result: [store.compactedRows, store.compactionHashes()] };
  };
  const [quick, long] = [await compact("fast"), await compact("slow")];
  expect(long.result).toEqual(quick.result);
  expect(long.steps).toBeGreaterThan(10 * quick.steps);
});
