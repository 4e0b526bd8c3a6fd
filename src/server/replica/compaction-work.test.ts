// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { MemoryDisk, openMemoryBackend } from "../../core/backend/index.ts";
import { MvccStore } from "../../core/mvcc/index.ts";
import { systemTimers } from "../../platform/system-timers.ts";
import { ownPace } from "../config/index.ts";
import { CompactionWork } from "./compaction-work.ts";

const KEY = Buffer.from("k");
/** More than one slice of removals. */
const REVISIONS = 2500;

class Bench {
  readonly #backend = openMemoryBackend(new MemoryDisk());
  readonly store = new MvccStore(this.#backend);
  readonly work: CompactionWork;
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
    this.work = new CompactionWork({
      clock: {
        monotonicMs: () => this.nowMs,
        unixMs: () => 1_000_000,
      },
      observer: {
        sliced: (durationMs) => this.sliced.push(durationMs),
        finished: (durationMs, unixMs) => this.finished.push([durationMs, unixMs]),
      },
      store: {
        get isCompacting() {
          return store.isCompacting;
        },
        counters: store.counters,
        get compactRevision() {
          return store.compactRevision;
        },
        get removedRevision() {
          return store.removedRevision;
        },
        get compactedRows() {
          return store.compactedRows;
        },
        compactStep: (budget) => {
          this.steps++;
          this.nowMs += this.stepMs;
          return store.compactStep(budget);
        },
      },
      requests: () => this.requests,
      timers: {
        ...systemTimers,
        after: (ms, run) => {
          this.pauses.push(ms);
          void this.paused.promise.then(run);
          return () => {};
        },
      },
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
  bench.work.stop();
  await bench.turns(40);
  bench.work.wake();
  await bench.turns(5);
  expect([asked.isDone, bench.store.isCompacting, bench.commits]).toEqual([false, true, 0]);
});

test("a slice ends when its time is over, and after so many steps at most", async () => {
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
  const { steps } = held;
  const slices = held.sliced.length;
  await held.turns(20);
  expect(held.store.isCompacting).toBe(true);
  expect((held.steps - steps) / (held.sliced.length - slices)).toBe(20);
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

test("while requests come, slices are 5 ms apart; a while after the last one they follow", async () => {
  const bench = new Bench();
  bench.stepMs = 2;
  bench.compact();
  bench.requests = 1;
  bench.work.wake();
  await bench.turns(5);
  expect([bench.steps, bench.pauses]).toEqual([1, [5]]);
  bench.nowMs += 10;
  bench.paused.resolve();
  bench.paused = Promise.withResolvers();
  await bench.turns(5);
  expect([bench.steps, bench.pauses]).toEqual([2, [5, 5]]);
  bench.nowMs += 50;
  bench.paused.resolve();
  await bench.turns(80);
  expect([bench.store.isCompacting, bench.pauses]).toEqual([false, [5, 5]]);
});

test("without requests there is no pause", async () => {
  const bench = new Bench();
  bench.compact();
  bench.work.wake();
  await bench.turns(80);
  expect([bench.store.isCompacting, bench.pauses]).toEqual([false, []]);
});

/** Compacts rows of which every second one stays, with commits of this duration and a transaction of puts in each. */
async function scattered(commitMs: number, puts: number) {
  const bench = new Bench((count) => (count % 2 === 0 ? KEY : Buffer.from(`k${count}`)));
  bench.paused.resolve();
  bench.onCommit = () => {
    bench.nowMs += commitMs;
    bench.put(...Array.from({ length: puts }, (_, at) => Buffer.from(`new ${at}`)));
  };
  bench.compact();
  await new Promise<void>((resolve) => bench.work.whenDone(resolve));
  const removed = bench.removedAtCommits.filter((rows) => rows > 0);
  expect(removed.at(-1)).toBe(REVISIONS / 2 - 1);
  return { sizes: removed.map((rows, at) => rows - (removed[at - 1] ?? 0)), pauses: bench.pauses };
}

test("scattered rows are removed in transactions whose size follows the disk's speed", async () => {
  expect((await scattered(1, 0)).sizes.slice(0, 4)).toEqual([64, 80, 100, 125]);
  expect((await scattered(240, 0)).sizes.slice(0, 4)).toEqual([64, 32, 16, 16]);
});

test("transactions are followed by pauses only while writers are slower than the removal", async () => {
  expect((await scattered(40, 0)).pauses).toEqual([]);
  expect(new Set((await scattered(40, 1)).pauses)).toEqual(new Set([80]));
  expect((await scattered(40, 100)).pauses).toEqual([]);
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
  bench.work.stop();
});
