// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// Ranges in slices on a real store, whose pages a simulated kernel cache evicts.

import fs from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { SeededRandom } from "../../../test/support/harness/seeded-random.ts";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { isThorough } from "../../../test/support/harness/thorough.ts";
import {
  RangeRequest,
  RangeRequest_SortOrder as SortOrder,
  RangeRequest_SortTarget as SortTarget,
} from "../../api/gen/etcdserverpb.ts";
import type { PageCache } from "../../base/contracts/page-cache.ts";
import {
  CorruptionError,
  INTERRUPTED_SLICES_MAX,
  MISSING_PAGES_MAX,
  openLmdbBackend,
} from "../backend/index.ts";
import { MvccStore } from "../mvcc/index.ts";
import { executeRange, SlicedRange } from "./index.ts";

const PAGE = 4096;
const KEYS = 1200;
/** The edges of a range, and the pages above five changed keys. */
const COUNTED_PAGES_MAX = 40;
const EVERYTHING = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };

class SimulatedKernel {
  readonly evicted = new Set<number>();
  readonly fetched: number[] = [];
  reads = 0;
  pagesRead = 0;

  readonly openPageCache = (descriptor: number): PageCache => {
    const window = new Uint8Array(8 * PAGE);
    return {
      window,
      read: (position, length) => {
        this.reads++;
        let cached = 0;
        const wanted = Math.min(length, window.length);
        while (cached < wanted && !this.evicted.has((position + cached) / PAGE)) cached += PAGE;
        this.pagesRead += cached / PAGE;
        return fs.readSync(descriptor, window.fill(0xee), 0, cached, position);
      },
      prefetch: async (position, length) => {
        this.fetched.push(position / PAGE);
        for (let at = position; at < position + length; at += PAGE) this.evicted.delete(at / PAGE);
      },
    };
  };
}

const keyOf = (number: number): Buffer => Buffer.from(String(number).padStart(200, "0"));

async function opened() {
  const directory = tempDir();
  const kernel = new SimulatedKernel();
  const backend = await openLmdbBackend(directory, { openPageCache: kernel.openPageCache });
  onTestFinished(() => backend.close());
  const store = new MvccStore(backend);
  const flush = (): Promise<unknown> => {
    backend.wantIndex();
    return backend.commit();
  };
  /** Puts values of all kinds of storage, and deletes each seventh key. */
  const change = (random: SeededRandom, changes: number): void => {
    const txn = store.write();
    for (const at of new Set(Array.from({ length: changes }, () => random.intBelow(KEYS)))) {
      const size = [20, 900, 1500, 5000, 40_000][random.intBelow(at % 50 === 0 ? 5 : 4)] ?? 0;
      if (random.intBelow(7) === 0) txn.deleteRange(keyOf(at), new Uint8Array(0));
      else txn.put(keyOf(at), Buffer.alloc(size, `${at} ${store.currentRevision}`), 0n);
    }
    txn.end();
  };
  const evict = (isEvicted: () => boolean): void => {
    const pages = backend.sizeBytes() / PAGE;
    for (let page = 0; page < pages; page++) if (isEvicted()) kernel.evicted.add(page);
  };
  /** The response, with its pairs as text. */
  const sliced = async (request: RangeRequest, between: () => void = () => {}) => {
    const pairs: string[] = [];
    const range = new SlicedRange(store, request, {
      begin: () => {},
      pair: (buffer, start, end) => pairs.push(textOf(buffer.subarray(start, end))),
    });
    let waits = 0;
    while (range.result === undefined) {
      const missing = backend.readCached(() => range.step(100), MISSING_PAGES_MAX);
      if (missing !== undefined) waits++;
      await missing?.prefetch();
      between();
    }
    if (range.result.kind === "error") throw new Error(range.result.error);
    const { kvs, count, more } = range.result;
    return {
      waits,
      response: { count, more, pairs: [...pairs, ...kvs.map((kv) => textOf(kv.bytes))] },
    };
  };
  const whole = (request: RangeRequest) => {
    const result = executeRange(store, request);
    if (result.kind === "error") throw new Error(result.error);
    const { kvs, count, more } = result;
    return { count, more, pairs: kvs.map((kv) => textOf(kv.bytes)) };
  };
  return { kernel, directory, backend, store, flush, change, evict, sliced, whole };
}

const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString("latin1");

test.each(isThorough ? [3, 30, 100] : [30])(
  "each range is the same with %i % of the pages missing",
  async (percent) => {
    const { kernel, store, flush, change, evict, sliced, whole } = await opened();
    const random = new SeededRandom(percent);
    for (let round = 0; round < 4; round++) change(random, KEYS);
    await flush();
    change(random, 50);
    const shapes: Partial<RangeRequest>[] = [
      {},
      { limit: 300 },
      { countOnly: true },
      { keysOnly: true, key: keyOf(100), rangeEnd: keyOf(900) },
      { limit: 5, sortOrder: SortOrder.DESCEND, key: keyOf(1) },
      { limit: 20, sortOrder: SortOrder.ASCEND, sortTarget: SortTarget.MOD },
    ];
    let waits = 0;
    for (const revision of [0, 2, store.currentRevision - 2]) {
      for (const shape of shapes) {
        const request = RangeRequest.create({ ...EVERYTHING, key: keyOf(0), ...shape, revision });
        evict(() => random.intBelow(100) < percent);
        // Pages also vanish between the slices.
        const result = await sliced(request, () => kernel.evicted.add(random.intBelow(3000)));
        expect(result.response).toEqual(whole(request));
        waits += result.waits;
      }
    }
    expect(waits).toBeGreaterThan(shapes.length);
  },
);

test("only missing pages are fetched, several at a time, and a cached list waits for none", async () => {
  const { kernel, flush, change, evict, sliced } = await opened();
  const random = new SeededRandom(1);
  change(random, 3 * KEYS);
  await flush();
  const request = RangeRequest.create(EVERYTHING);
  evict(() => random.intBelow(2) === 0);
  const evicted = new Set(kernel.evicted);
  const { waits } = await sliced(request);
  expect(kernel.fetched.filter((page) => !evicted.has(page))).toEqual([]);
  expect(new Set(kernel.fetched).size).toBe(kernel.fetched.length);
  expect(kernel.fetched.length).toBeGreaterThan(2 * waits);
  expect((await sliced(request)).waits).toBe(0);
});

test("adjacent pages are read in one call, and each is verified", async () => {
  const { kernel, directory, backend, store, flush, sliced } = await opened();
  const txn = store.write();
  for (let at = 0; at < KEYS; at++) txn.put(keyOf(at), Buffer.alloc(500, "v"), 0n);
  txn.put(keyOf(KEYS), Buffer.from("the last value"), 0n);
  txn.end();
  await flush();
  kernel.reads = 0;
  await sliced(RangeRequest.create(EVERYTHING));
  const leaves = KEYS / 4;
  expect(kernel.reads).toBeLessThan(leaves / 3);

  const path = join(directory, "data.mdb");
  const file = fs.openSync(path, "r+");
  fs.writeSync(file, "L", fs.readFileSync(path).lastIndexOf("last value"));
  fs.closeSync(file);
  backend.onCorruption(() => {});
  await expect(sliced(RangeRequest.create(EVERYTHING))).rejects.toThrow(CorruptionError);
});

test("a count reads only the pages that have changed, and stays right while pages are reused", async () => {
  const { kernel, backend, flush, change, sliced, whole } = await opened();
  backend.keepRowCounts(64 * 1024);
  const random = new SeededRandom(2);
  change(random, 3 * KEYS);
  for (let round = 0; round < 25; round++) {
    await flush();
    const range = {
      key: keyOf(random.intBelow(100)),
      rangeEnd: keyOf(KEYS - random.intBelow(100)),
    };
    kernel.pagesRead = 0;
    const { response } = await sliced(RangeRequest.create({ ...range, countOnly: true }));
    expect(response.count).toBe(whole(RangeRequest.create(range)).pairs.length);
    if (round === 0) expect(kernel.pagesRead).toBeGreaterThan(COUNTED_PAGES_MAX);
    else expect(kernel.pagesRead).toBeLessThan(COUNTED_PAGES_MAX);
    if (round % 8 === 7)
      await backend
        .defragment()
        .then(() => whole(RangeRequest.create({ ...EVERYTHING, limit: 1 })));
    change(random, 5);
  }
});

test("a count keeps its progress at a missing page, also in a store with a very long key", async () => {
  const { backend, store, flush, change, evict, whole } = await opened();
  change(new SeededRandom(3), KEYS);
  const txn = store.write();
  txn.put(Buffer.alloc(5000, "z"), Buffer.from("v"), 0n);
  txn.end();
  await flush();
  evict(() => true);
  const range = new SlicedRange(store, RangeRequest.create({ ...EVERYTHING, countOnly: true }));
  for (let interruptions = 0; range.result === undefined;) {
    const missing = backend.readCached(() => range.step(KEYS), 1);
    interruptions = missing?.wasInterrupted ? interruptions + 1 : 0;
    expect(interruptions).toBeLessThan(INTERRUPTED_SLICES_MAX);
    await missing?.prefetch();
  }
  const { pairs } = whole(RangeRequest.create(EVERYTHING));
  expect(range.result).toMatchObject({ count: pairs.length });
});
