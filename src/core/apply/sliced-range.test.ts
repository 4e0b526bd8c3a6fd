// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, test } from "vitest";
import {
  RangeRequest,
  RangeRequest_SortOrder as SortOrder,
  RangeRequest_SortTarget as SortTarget,
} from "../../api/gen/etcdserverpb.ts";
import { openMemoryBackend } from "../backend/index.ts";
import { MemoryDisk } from "../backend/memory.ts";
import { KvView, MvccStore } from "../mvcc/index.ts";
import { type ApplyResult, executeRange, SlicedRange } from "./index.ts";
import { SortedPairs } from "./sorted-pairs.ts";

const everything = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };

function filled(): MvccStore {
  const store = new MvccStore(openMemoryBackend(new MemoryDisk()));
  for (let at = 0; at < 60; at++) write(store, `key${(at * 7) % 40}`, `value ${(at * 13) % 60}`);
  return store;
}

function write(store: MvccStore, key: string, value: string): void {
  const txn = store.write();
  txn.put(Buffer.from(key), Buffer.from(value), 0n);
  txn.end();
}

function shown(result: ApplyResult | undefined): string {
  return JSON.stringify(result, (_, value: unknown) =>
    value instanceof KvView ? Buffer.from(value.bytes).toString("hex") : value,
  );
}

function run(store: MvccStore, request: RangeRequest, between: () => void = () => {}): string {
  const range = new SlicedRange(store, request);
  while (range.result === undefined) {
    range.step(3);
    if (range.result === undefined) between();
  }
  return shown(range.result);
}

/** The pairs of a plain range go to the sink in slices; those of others do not. */
function runInto(store: MvccStore, request: RangeRequest): string {
  const pairs: string[] = [];
  let begun = -1;
  const range = new SlicedRange(store, request, {
    begin: (revision) => {
      begun = revision;
    },
    pair: (buffer, start, end) => {
      expect(begun).toBe(store.currentRevision);
      pairs.push(Buffer.from(buffer.subarray(start, end)).toString("hex"));
    },
  });
  while (range.result === undefined) range.step(3);
  if (range.result.kind === "error" || pairs.length === 0) return shown(range.result);
  expect(range.result.kvs).toEqual([]);
  return JSON.stringify({ ...range.result, kvs: pairs });
}

const { KEY, VERSION, MOD, VALUE } = SortTarget;
const requests: Partial<RangeRequest>[] = [
  {},
  { limit: 5 },
  { limit: 40 },
  { limit: 39 },
  { countOnly: true },
  { countOnly: true, limit: 3 },
  { keysOnly: true, limit: 7 },
  { keysOnly: true, sortTarget: VALUE, sortOrder: SortOrder.ASCEND },
  { revision: 30 },
  { revision: 30, limit: 4 },
  { revision: 30, countOnly: true },
  { sortOrder: SortOrder.DESCEND, limit: 5 },
  { sortOrder: SortOrder.ASCEND, sortTarget: KEY, limit: 5 },
  { sortOrder: SortOrder.NONE, sortTarget: VERSION, limit: 5 },
  { sortOrder: SortOrder.DESCEND, sortTarget: MOD },
  { sortOrder: SortOrder.DESCEND, sortTarget: VALUE, limit: 9 },
  { sortOrder: SortOrder.ASCEND, sortTarget: VERSION },
  { sortOrder: SortOrder.DESCEND, keysOnly: true },
  { sortOrder: SortOrder.DESCEND, sortTarget: VERSION, limit: 2 },
  { sortOrder: SortOrder.ASCEND, sortTarget: MOD, limit: 1 },
  { sortOrder: SortOrder.DESCEND, sortTarget: MOD, limit: 2, maxCreateRevision: 20 },
  { sortOrder: SortOrder.ASCEND, sortTarget: MOD, limit: 3, revision: 30, keysOnly: true },
  { minModRevision: 40 },
  { maxModRevision: 40, limit: 5 },
  { minCreateRevision: 10, maxCreateRevision: 20, countOnly: true },
  { revision: 1000 },
];

test("a range in steps answers what it does at once", () => {
  const store = filled();
  for (const more of requests) {
    const request = RangeRequest.create({ ...everything, ...more });
    expect(run(store, request), shown(executeRange(store, request))).toBe(
      shown(executeRange(store, request)),
    );
  }
});

test("what goes to a sink is what an answer of objects holds, large values included", () => {
  const store = filled();
  write(store, "key3", "x".repeat(100_000));
  write(store, "key4", "y".repeat(700_000));
  for (const more of requests) {
    const request = RangeRequest.create({ ...everything, ...more });
    expect(runInto(store, request)).toBe(shown(executeRange(store, request)));
  }
});

test("lists read by pages at one revision know their counts without the keys behind", () => {
  const end = Buffer.from("kez");
  for (const isGiven of [true, false]) {
    const store = filled();
    const revision = store.currentRevision;
    let key: Uint8Array = Buffer.from("key");
    for (let left = 40; left > 0; left -= 7) {
      const request = RangeRequest.create({ key, rangeEnd: end, limit: 7, revision });
      const expected = shown(executeRange(store, request));
      let last: Uint8Array = key;
      const output = {
        begin: () => {},
        pair: (buffer: Uint8Array, start: number, stop: number) => {
          last = Buffer.from(new KvView(buffer, start, stop).key);
        },
      };
      const range = new SlicedRange(store, request, isGiven ? output : undefined);
      let steps = 0;
      for (; range.result === undefined; steps++) range.step(10);
      if (range.result.kind === "error") throw new Error(range.result.error);
      expect(range.result).toMatchObject({ count: left, more: left > 7 });
      if (!isGiven) expect(shown(range.result)).toBe(expected);
      if (left < 40) expect(steps).toBe(1);
      key = Buffer.concat([
        isGiven ? last : (range.result.kvs.at(-1)?.key ?? key),
        Buffer.alloc(1),
      ]);
      // Keys created or deleted later do not belong to this revision.
      write(store, `key1${left}`, "later");
      write(store, `key9${left}`, "later");
    }
  }
});

/** 1,000 keys at the returned revision, of which some are deleted and others created since. */
function changedSince(): { store: MvccStore; page: (first: number) => RangeRequest } {
  const store = new MvccStore(openMemoryBackend(new MemoryDisk()));
  const keyOf = (at: number): string => `key${String(at).padStart(4, "0")}`;
  for (let at = 0; at < 1000; at++) write(store, keyOf(at), "first");
  const revision = store.currentRevision;
  for (let at = 0; at < 1000; at += 7) {
    write(store, `${keyOf(at)}-later`, "later");
    const txn = store.write();
    txn.deleteRange(Buffer.from(keyOf(at + 1)), new Uint8Array(0));
    txn.end();
  }
  const range = { rangeEnd: Buffer.from("kez"), limit: 5, revision };
  return {
    store,
    page: (first) => RangeRequest.create({ ...range, key: Buffer.from(keyOf(first)) }),
  };
}

test("a page counts only the keys since an earlier one, if other members served those", () => {
  const { store, page } = changedSince();
  const stepsOf = (first: number): number => {
    let steps = 1;
    expect(run(store, page(first), () => steps++)).toBe(shown(executeRange(store, page(first))));
    return steps;
  };
  expect(stepsOf(100)).toBeGreaterThan(300);
  for (const first of [105, 115, 130, 125]) expect(stepsOf(first)).toBeLessThan(12);
  // No page precedes the first, and the second is far from all others.
  expect(stepsOf(50)).toBeGreaterThan(300);
  expect(stepsOf(990)).toBeLessThan(50);
  expect(stepsOf(995)).toBeLessThan(5);
});

test("a compaction between the steps does not change the count of such a page", () => {
  for (let compactedAfter = 1; compactedAfter < 10; compactedAfter++) {
    const { store, page } = changedSince();
    run(store, page(900));
    const expected = shown(executeRange(store, page(930)));
    let steps = 0;
    const answer = run(store, page(930), () => {
      if (++steps === compactedAfter) store.compact(store.currentRevision);
    });
    expect(answer).toBe(expected);
    expect(steps).toBeGreaterThan(compactedAfter);
  }
});

test("a step sorts or merges no more than it is told to", () => {
  const kv = (at: number) => new KvView(Buffer.alloc(1), at, at + 1);
  let compared = 0;
  for (const limit of [0, 7, 64]) {
    const numbers = Array.from({ length: 500 }, (_, at) => (at * 7919) % 97);
    const order = (a: KvView, b: KvView): number => {
      compared++;
      return (numbers[a.start] ?? 0) - (numbers[b.start] ?? 0);
    };
    const sorted = new SortedPairs(order, limit);
    const all = numbers.map((_, at) => kv(at));
    for (let at = 0; at < all.length; at += 30) sorted.add(all.slice(at, at + 30));
    let result: readonly KvView[] | undefined;
    while (result === undefined) {
      compared = 0;
      result = sorted.step(20);
      expect(compared).toBeLessThanOrEqual(20);
    }
    const expected = all.toSorted(order).slice(0, limit === 0 ? all.length : limit);
    expect(result.map(({ start }) => start)).toEqual(expected.map(({ start }) => start));
  }
});

test("the answer is the state of one revision, with writes and compactions between the steps", () => {
  for (const more of requests) {
    const store = filled();
    const request = RangeRequest.create({ ...everything, ...more });
    const answers = new Set([shown(executeRange(store, request))]);
    let count = 0;
    const answer = run(store, request, () => {
      count++;
      write(store, `key${count * 11}`, "later");
      if (count === 3) {
        store.compact(store.currentRevision - 1);
        store.compactStep({ maxOperations: 1000 });
      }
      answers.add(shown(executeRange(store, request)));
    });
    expect(answers, answer).toContain(answer);
  }
});

test("what is compacted or in the future is refused before the first step", () => {
  const store = filled();
  store.compact(20);
  const at = (revision: number) =>
    new SlicedRange(store, RangeRequest.create({ ...everything, revision })).result;
  expect(at(19)).toEqual({ kind: "error", error: "compacted" });
  expect(at(1000)).toEqual({ kind: "error", error: "futureRevision" });
});
