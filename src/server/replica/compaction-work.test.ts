// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, test } from "vitest";
import type { Space } from "../../base/space.ts";
import {
  BackgroundScheduler,
  COMPACTION_LAG_ROWS_MIN,
  openMemoryBackend,
} from "../../core/backend/index.ts";
import { MemoryDisk } from "../../core/backend/memory.ts";
import { MvccStore } from "../../core/mvcc/index.ts";
import { systemTimers } from "../../platform/system-timers.ts";
import { ownPace } from "../config/testing/own-pace.ts";
import { CompactionWork } from "./compaction-work.ts";

const KEY = Buffer.from("k");
/** More than one slice of removals. */
const REVISIONS = 2500;

class Bench {
  readonly #backend = openMemoryBackend(new MemoryDisk());
  readonly store = new MvccStore(this.#backend);
  readonly work: CompactionWork;
  readonly scheduler: BackgroundScheduler;
  space: Space | undefined;
  commits = 0;
  readonly removedAtCommits: number[] = [];
  onCommit = (): void => {};
  steps = 0;
  nowMs = 0;
  /** The duration of each step; a slice ends after 1.5 ms. */
  stepMs = 1;
  readonly sliced: number[] = [];
  readonly finished: [number, number][] = [];
  requests = 0;
  readonly pauses: number[] = [];
  /** Resolved: pauses end at once. */
  paused = Promise.withResolvers<void>();
  isFull = false;
  /** The result of commits. */
  isCommitGood = true;

  constructor(keyAt: (count: number) => Uint8Array = () => KEY) {
    const { store } = this;
    const clock = { monotonicMs: () => this.nowMs, unixMs: () => 1_000_000 };
    this.scheduler = new BackgroundScheduler({
      clock,
      requests: () => this.requests,
      writes: () => store.counters.puts,
      timers: {
        ...systemTimers,
        after: (ms, run) => {
          this.pauses.push(ms);
          void this.paused.promise.then(run);
          return () => {};
        },
      },
    });
    this.work = new CompactionWork({
      clock,
      scheduler: this.scheduler,
      observer: {
        sliced: (durationMs) => this.sliced.push(durationMs),
        finished: (durationMs, unixMs) => this.finished.push([durationMs, unixMs]),
      },
      store: {
        isCompactionSuspended: false,
        get isCompacting() {
          return store.isCompacting;
        },
        keyCount: 1,
        counters: store.counters,
        get compactRevision() {
          return store.compactRevision;
        },
        get removedRevision() {
          return store.removedRevision;
        },
        get compactionBacklog() {
          return store.compactionBacklog;
        },
        compactStep: (budget) => {
          this.steps++;
          this.nowMs += this.stepMs;
          return store.compactStep(budget);
        },
      },
      space: () => this.space,
      isStoreFull: () => this.isFull,
      indexWritten: () => Promise.resolve(),
      commit: async () => {
        this.commits++;
        this.removedAtCommits.push(store.compactedRows);
        this.onCommit();
        if (!this.isCommitGood) return false;
        this.isFull = false;
        await this.#backend.commit();
        return true;
      },
      failed: (error) => expect.fail(String(error)),
      pace: ownPace,
    });
    for (let count = 0; count < REVISIONS; count++) this.put(keyAt(count));
  }

  /** One revision. */
  put(...keys: readonly Uint8Array[]): void {
    const txn = this.store.write();
    for (const key of keys) txn.put(key, KEY, 0n);
    txn.end();
  }

  async commit(): Promise<void> {
    await this.#backend.commit();
  }

  compact(): void {
    expect(this.store.compact(this.store.currentRevision)).not.toBe("future");
  }

  /** Whether a new caller has been called back; check it after some turns. */
  askDone(): { isDone: boolean } {
    const asked = { isDone: false };
    this.work.whenDone(() => {
      asked.isDone = true;
    });
    return asked;
  }

  async turns(count: number): Promise<void> {
    for (let turn = 0; turn < count; turn++) {
      await new Promise((resolve) => setImmediate(resolve));
    }
  }
}

test("removing takes several turns, and whoever waits is told when it is on disk", async () => {
  const bench = new Bench();
  bench.compact();
  const asked = bench.askDone();
  await bench.turns(1);
  expect([bench.store.isCompacting, asked.isDone]).toEqual([true, false]);
  await bench.turns(40);
  expect([bench.store.isCompacting, asked.isDone]).toEqual([false, true]);
  expect(bench.commits).toBeGreaterThan(0);
});

test("without a compaction one who waits is called back all the same", async () => {
  const bench = new Bench();
  const asked = bench.askDone();
  await bench.turns(5);
  expect([asked.isDone, bench.commits]).toEqual([true, 1]);
});

test("a slice that needs a commit gets one instead of asking again and again", async () => {
  const bench = new Bench();
  bench.compact();
  bench.work.wake();
  await bench.turns(40);
  expect(bench.store.isCompacting).toBe(false);
  expect(bench.commits).toBeGreaterThan(0);
  // Each row is hashed, found and removed, in steps of 200.
  expect(bench.steps).toBeLessThan(45);
});

test("a full store is committed before more is removed", async () => {
  const bench = new Bench();
  bench.compact();
  bench.isFull = true;
  bench.work.wake();
  await bench.turns(40);
  expect([bench.store.isCompacting, bench.isFull]).toEqual([false, false]);
});

test("nobody is told of a compaction whose commit failed", async () => {
  const bench = new Bench();
  bench.isCommitGood = false;
  bench.compact();
  const asked = bench.askDone();
  await bench.turns(40);
  expect([asked.isDone, bench.commits]).toEqual([false, 1]);
});

test("a full store that cannot be committed ends the work", async () => {
  const bench = new Bench();
  bench.isCommitGood = false;
  bench.isFull = true;
  bench.compact();
  bench.work.wake();
  await bench.turns(40);
  expect([bench.store.isCompacting, bench.commits]).toEqual([true, 1]);
});

test("after a stop no slice and no commit follows, and nobody is called back", async () => {
  const bench = new Bench();
  bench.compact();
  const asked = bench.askDone();
  bench.scheduler.stop();
  await bench.turns(40);
  bench.work.wake();
  await bench.turns(5);
  expect([asked.isDone, bench.store.isCompacting, bench.commits]).toEqual([false, true, 0]);
});

test("a slice ends when its time is over, or when a reader holds the rows", async () => {
  const slow = new Bench();
  slow.stepMs = 0.4;
  slow.compact();
  slow.work.wake();
  await slow.turns(80);
  const sliced = slow.sliced.map((tookMs) => Math.round(tookMs * 10) / 10);
  expect(Math.max(...sliced)).toBe(1.6);
  expect(sliced.filter((tookMs) => tookMs === 1.6).length).toBeGreaterThan(3);
  const held = new Bench();
  held.stepMs = 0;
  held.store.hashByRevision(0);
  held.compact();
  held.work.wake();
  await held.turns(20);
  expect([held.store.isCompacting, held.pauses]).toEqual([true, [5]]);
});

test("metrics hear of every slice and of the end", async () => {
  const bench = new Bench();
  bench.stepMs = 1;
  bench.compact();
  bench.work.wake();
  await bench.turns(80);
  expect(bench.sliced.reduce((sum, tookMs) => sum + tookMs)).toBe(bench.steps);
  expect(bench.finished).toEqual([[bench.steps, 1_000_000]]);
});

test("without requests there is no pause", async () => {
  const bench = new Bench();
  bench.compact();
  bench.work.wake();
  await bench.turns(80);
  expect([bench.store.isCompacting, bench.pauses]).toEqual([false, []]);
});

/** Compacts rows of which every second one stays, with commits of this duration and a transaction of puts in each. */
async function scattered(commitMs: number, puts: number, lagRows = 0) {
  const bench = new Bench((count) => (count % 2 === 0 ? KEY : Buffer.from(`k${count}`)));
  bench.paused.resolve();
  bench.onCommit = () => {
    bench.nowMs += commitMs;
    bench.put(...Array.from({ length: puts }, (_, at) => Buffer.from(`new ${at}`)));
  };
  bench.compact();
  const done = new Promise<void>((resolve) => bench.work.whenDone(resolve));
  bench.store.counters.putBytes += 1024 * lagRows;
  await done;
  const removed = bench.removedAtCommits.filter((rows) => rows > 0);
  expect(removed.at(-1)).toBe(REVISIONS / 2 - 1);
  return { sizes: removed.map((rows, at) => rows - (removed[at - 1] ?? 0)), pauses: bench.pauses };
}

test("scattered rows are removed in transactions whose size follows the disk's speed", async () => {
  expect((await scattered(1, 0)).sizes.slice(0, 4)).toEqual([64, 80, 100, 125]);
  expect((await scattered(240, 0)).sizes.slice(0, 4)).toEqual([64, 32, 16, 16]);
});

test("a compaction that is far behind outpaces the writers, however slow each commit is", async () => {
  const sizesAt = async (lagRows: number) =>
    (await scattered(1000, 100, lagRows)).sizes.slice(2, 4);
  expect(await sizesAt(COMPACTION_LAG_ROWS_MIN)).toEqual([16, 16]);
  expect(await sizesAt(2 * COMPACTION_LAG_ROWS_MIN)).toEqual([200, 200]);
});

test("transactions are followed by pauses only while there are writers", async () => {
  expect((await scattered(40, 0)).pauses).toEqual([]);
  expect(new Set((await scattered(40, 1)).pauses.map(Math.round))).toEqual(new Set([80]));
});

test("the pressure grows with the rows written since a compaction, and with the use of the quota", async () => {
  const bench = new Bench();
  const { counters } = bench.store;
  bench.compact();
  const done = new Promise<void>((resolve) => bench.work.whenDone(resolve));
  expect(bench.work.pressure).toBe(0);
  counters.puts += COMPACTION_LAG_ROWS_MIN / 8;
  counters.putBytes += (1024 * COMPACTION_LAG_ROWS_MIN) / 8;
  expect(bench.work.pressure).toBeCloseTo(0.25);
  bench.put(KEY);
  bench.compact();
  bench.work.wake();
  expect(bench.work.pressure).toBeCloseTo(0.25);
  bench.space = { usedBytes: 80, limitBytes: 100 };
  expect(bench.work.pressure).toBeCloseTo(0.75);
  counters.deletes += 10 * COMPACTION_LAG_ROWS_MIN;
  expect(bench.work.pressure).toBe(1);
  await done;
  await new Promise<void>((resolve) => bench.work.whenDone(resolve));
  expect(bench.work.pressure).toBe(0);
});

test("the backlog falls from the compacted rows to zero, and the last removals are committed", async () => {
  const bench = new Bench();
  bench.compact();
  await bench.commit();
  expect(bench.store.compactionBacklog).toBe(REVISIONS - 1);
  bench.work.wake();
  while (bench.work.isUnfinished) await bench.turns(1);
  expect([bench.store.compactionBacklog, bench.removedAtCommits.at(-1)]).toEqual([
    0,
    REVISIONS - 1,
  ]);
});

test("adjacent rows need no transactions of their own", async () => {
  const bench = new Bench();
  bench.compact();
  await new Promise<void>((resolve) => bench.work.whenDone(resolve));
  expect(bench.removedAtCommits.filter((rows) => rows > 0)).toEqual([REVISIONS - 1]);
});

test("a caller waits for the compactions before its call, not for later ones", async () => {
  const bench = new Bench();
  bench.compact();
  const target = bench.store.compactRevision;
  bench.onCommit = () => {
    bench.put(KEY);
    bench.compact();
  };
  const removed = await new Promise((resolve) => {
    bench.work.whenDone(() => resolve(bench.store.removedRevision));
  });
  expect([removed, bench.store.isCompacting]).toEqual([target, true]);
  bench.scheduler.stop();
});
