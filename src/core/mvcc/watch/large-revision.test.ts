// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, test } from "vitest";
import { openMemoryBackend } from "../../backend/index.ts";
import { MvccStore } from "../index.ts";
import { DEFAULT_WATCH_LIMITS, WatchHub } from "./index.ts";
import type { WatchLimits } from "./limits.ts";
import { eventsOf, RecordingSink } from "./testing/recording-sink.ts";
import type { WatchCreate } from "./watch-hub.ts";

const KEYS = 300;
/** That of the delete. */
const REVISION = 3;
const SMALL = { sliceEventsMax: 20, sliceRowsMax: 20, notifyEventsMax: 50 };
const keyAt = (at: number): string => `a/${String(at).padStart(3, "0")}`;
const ALL = Array.from({ length: KEYS }, (_, at) => keyAt(at));

/** A store with keys of 100 bytes, and a hub on it. */
class Rig {
  readonly store = new MvccStore(openMemoryBackend());
  readonly hub: WatchHub;

  constructor(limits: Partial<WatchLimits> = {}) {
    const txn = this.store.write();
    for (const key of ALL) txn.put(Buffer.from(key), Buffer.alloc(100), 0n);
    txn.end();
    const all = { ...DEFAULT_WATCH_LIMITS, ...SMALL, ...limits };
    this.hub = new WatchHub({ history: this.store, hashSeed: 1, limits: all });
  }

  watch(key: string, end: string, fields: Partial<WatchCreate> = {}): RecordingSink {
    const sink = new RecordingSink();
    this.hub.create(this.hub.openStream(sink), {
      ...{ id: 0n, key: Buffer.from(key), rangeEnd: Buffer.from(end), startRevision: 0 },
      ...{ withoutPuts: false, withoutDeletes: false, withPrevious: false },
      ...{ fragment: false, progressNotify: false, ...fields },
    });
    return sink;
  }

  /** In slices, with a step of the hub after each. */
  deleteAll(): void {
    const txn = this.store.write();
    for (const _ of txn.deleteInSteps(Buffer.from("a/"), Buffer.from("a0"), 30)) {
      this.hub.stage(txn.takeEarlyEvents());
      this.hub.step();
    }
    this.hub.notify(txn.end().events);
  }

  put(key: string): void {
    const txn = this.store.write();
    txn.put(Buffer.from(key), Buffer.of(), 0n);
    this.hub.notify(txn.end().events);
  }

  settle(): number {
    let steps = 0;
    for (; this.hub.hasWork(); steps++) this.hub.step();
    return steps;
  }
}

const keysOf = (sink: RecordingSink): string[][] =>
  sink.deliveries.map((each) =>
    eventsOf(each).map(({ kv }) => Buffer.from(kv?.key ?? []).toString()),
  );

test("a large revision is read in steps, and sent whole from memory that equal watchers share", () => {
  const rig = new Rig();
  const [one, same] = [rig.watch("a/", "a0"), rig.watch("a/", "a0")];
  const previous = rig.watch("a/", "a0", { withPrevious: true });
  const filtered = rig.watch("a/", "a0", { withoutDeletes: true });
  const few = rig.watch(keyAt(10), keyAt(13));
  rig.deleteAll();
  expect([keysOf(few), keysOf(one)]).toEqual([[ALL.slice(10, 13)], []]);
  rig.put("a/next");
  expect(rig.settle()).toBeGreaterThan(KEYS / SMALL.sliceEventsMax);
  for (const sink of [one, same, previous]) expect(keysOf(sink)).toEqual([ALL, ["a/next"]]);
  expect(keysOf(filtered)).toEqual([["a/next"]]);
  expect(one.deliveries[0]?.events).toBe(same.deliveries[0]?.events);
  const values = previous.deliveries.flatMap(eventsOf).map(({ prevKv }) => prevKv?.value.length);
  expect(values).toEqual([...ALL.map(() => 100), undefined]);
  expect(rig.hub.stats()).toMatchObject({ laggingCount: 0, eventsSentCount: 3 * 301 + 4 });
});

test("other watchers catch up while a large revision is read", () => {
  const rig = new Rig();
  rig.deleteAll();
  rig.put("b");
  const large = rig.watch("a/", "a0", { startRevision: REVISION });
  rig.hub.step();
  const small = rig.watch("b", "c", { startRevision: REVISION + 1 });
  rig.hub.step();
  expect([keysOf(large), keysOf(small)]).toEqual([[], [["b"]]]);
});

test("responses that do not fit together take turns, and one that cannot fit is cancelled", () => {
  const rig = new Rig({ revisionBytesMax: 6000 });
  const sinks = ["a0", "a1", "a2"].map((end) => rig.watch("a/", end));
  const previous = rig.watch("a/", "a0", { withPrevious: true });
  rig.deleteAll();
  rig.settle();
  for (const sink of sinks) expect(keysOf(sink)).toEqual([ALL]);
  expect(previous.deliveries).toMatchObject([
    { events: [], compactRevision: REVISION + 1, exceededBytes: 6000 },
  ]);
});

test("previous pairs count toward the size of a step", () => {
  const limits = { sliceEventsMax: 1000, sliceRowsMax: 1000, notifyEventsMax: 1000 };
  const rig = new Rig({ ...limits, notifyBytesMax: 5000, sliceBytesMax: 5000, stepBytesMax: 5000 });
  const sink = rig.watch("a/", "a0", { withPrevious: true });
  rig.deleteAll();
  expect(rig.settle()).toBeGreaterThan((KEYS * 100) / 5000);
  expect(keysOf(sink)).toEqual([ALL]);
});

test("a compaction in the middle of a large revision cancels its watchers", () => {
  const rig = new Rig();
  const sink = rig.watch("a/", "a0");
  rig.deleteAll();
  for (let steps = 0; steps < 3; steps++) rig.hub.step();
  rig.put("b");
  rig.store.compact(REVISION + 1);
  rig.settle();
  expect(sink.deliveries).toEqual([
    { watchId: 0n, revision: 0, fragment: false, events: [], compactRevision: REVISION + 1 },
  ]);
});
