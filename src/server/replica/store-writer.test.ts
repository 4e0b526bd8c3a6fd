// SPDX-License-Identifier: Apache-2.0

import { setImmediate as settled } from "node:timers/promises";
import { expect, test, vi } from "vitest";
import { ManualTimers } from "../../../test/support/harness/manual-timers.ts";
import { SimClock } from "../../../test/support/harness/sim-clock.ts";
import {
  type Backend,
  COMMIT_INTERVAL_MS,
  COMMIT_OPERATIONS,
  openMemoryBackend,
} from "../../core/backend/index.ts";
import { MemoryDisk } from "../../core/backend/memory.ts";
import { ownPace } from "../config/testing/own-pace.ts";
import { StoreWriter } from "./store-writer.ts";
import { WalBarrier } from "./wal-barrier.ts";

const bytes = (text: string): Uint8Array => Buffer.from(text);

class Bench {
  readonly backend: Backend;
  readonly replica = { durableIndexMax: Number.POSITIVE_INFINITY };
  readonly barrier: WalBarrier;
  readonly writer: StoreWriter;
  readonly timers = new ManualTimers();
  readonly failures: unknown[] = [];
  readonly durations: number[] = [];
  afterCommits = 0;
  /** Makes every later write to the disk fail. */
  isBroken = false;
  /** Writes to the disk wait for this. */
  stalled: Promise<void> | undefined;

  constructor(clock = new SimClock()) {
    const beforeWrite = async (): Promise<void> => {
      clock.advance(7);
      await this.stalled;
      if (this.isBroken) throw new Error("disk gone");
    };
    this.backend = openMemoryBackend(new MemoryDisk(), { beforeWrite });
    this.barrier = new WalBarrier(this.replica, clock);
    this.writer = new StoreWriter({
      backend: this.backend,
      barrier: this.barrier,
      clock,
      timers: this.timers,
      observer: { committed: (ms) => this.durations.push(ms) },
      failed: (error) => this.failures.push(error),
      afterCommit: () => {
        this.afterCommits++;
      },
      pace: ownPace,
    });
  }

  async advance(ms: number): Promise<void> {
    this.timers.advance(ms);
    await settled();
  }

  entry(index: number, key = `k${index}`): void {
    this.backend.put("meta", bytes(key), bytes("v"));
    this.backend.setConsistentIndex(index, 1);
  }
}

test("a commit takes everything along and tells how long it took", async () => {
  const bench = new Bench();
  bench.entry(1);
  expect(await bench.writer.commit()).toBe(true);
  expect(bench.backend.durable).toEqual({ consistentIndex: 1, term: 1 });
  expect([bench.durations, bench.afterCommits]).toEqual([[7], 1]);
});

test("a commit that is asked for during another one covers what came meanwhile", async () => {
  const bench = new Bench();
  bench.entry(1);
  const first = bench.writer.commit();
  bench.entry(2);
  const second = bench.writer.commit();
  await Promise.all([first, second]);
  expect(bench.backend.durable.consistentIndex).toBe(2);
});

test("what is pending is committed an interval later; while nothing is, no timer runs", async () => {
  const bench = new Bench();
  bench.writer.check();
  expect(bench.timers.pending).toBe(0);
  for (const index of [1, 2]) {
    bench.entry(index);
    bench.writer.check();
    await bench.advance(COMMIT_INTERVAL_MS - 1);
    bench.writer.check();
    expect(bench.afterCommits).toBe(index - 1);
    await bench.advance(1);
    expect(bench.backend.durable.consistentIndex).toBe(index);
  }
  bench.writer.check();
  expect(bench.timers.pending).toBe(0);
  await bench.writer.close();
});

test("between turns a commit begins when enough has gathered", async () => {
  const bench = new Bench();
  bench.entry(1);
  bench.writer.check();
  expect(bench.backend.pendingOperations).toBeGreaterThan(0);
  for (let at = 0; at < COMMIT_OPERATIONS; at++) {
    bench.backend.put("meta", bytes(`row${at}`), bytes("v"));
  }
  bench.backend.setConsistentIndex(2, 1);
  bench.writer.check();
  await vi.waitFor(() => expect(bench.backend.durable.consistentIndex).toBe(2), 60_000);
  await bench.writer.close();
});

test("a failed commit is reported once, and nothing is written any more", async () => {
  const bench = new Bench();
  bench.entry(1);
  bench.isBroken = true;
  expect(await bench.writer.commit()).toBe(false);
  expect(bench.failures).toHaveLength(1);
  bench.isBroken = false;
  bench.entry(2);
  bench.writer.check();
  expect(await bench.writer.commit()).toBe(false);
  await bench.writer.close();
  expect(bench.backend.durable.consistentIndex).toBe(0);
  expect([bench.failures.length, bench.afterCommits]).toEqual([1, 0]);
});

test("closing commits the rest, abandoning does not", async () => {
  const closed = new Bench();
  closed.entry(1);
  await closed.writer.close();
  expect(closed.backend.durable.consistentIndex).toBe(1);
  const abandoned = new Bench();
  abandoned.entry(1);
  abandoned.writer.check();
  abandoned.writer.abandon();
  abandoned.writer.check();
  await abandoned.advance(2 * COMMIT_INTERVAL_MS);
  expect(abandoned.backend.durable.consistentIndex).toBe(0);
});

test("under load, small commits follow each other after a pause", async () => {
  const clock = new SimClock();
  const bench = new Bench(clock);
  const write = async (index: number): Promise<number> => {
    bench.backend.put("auth", bytes("large"), new Uint8Array(128 * 1024));
    bench.entry(index);
    bench.writer.check();
    await bench.advance(0);
    return bench.backend.durable.consistentIndex;
  };
  expect(await write(1)).toBe(1);
  clock.advance(99);
  expect(await write(2)).toBe(1);
  clock.advance(1);
  expect(await write(3)).toBe(3);
});

test("a commit is overdue after the time that its size needs on a slow disk", async () => {
  const clock = new SimClock();
  const bench = new Bench(clock);
  const disk = Promise.withResolvers<void>();
  bench.stalled = disk.promise;
  bench.backend.put("auth", bytes("large"), new Uint8Array(4 * 1024 * 1024));
  expect(bench.writer.measureWait()).toBe(0);
  const committed = bench.writer.commit();
  expect(bench.writer.measureWait()).toBe(0);
  clock.advance(1500);
  expect(bench.writer.measureWait()).toBeCloseTo(1500 - 1024, 0);
  disk.resolve();
  await committed;
  expect(bench.writer.measureWait()).toBe(0);
});

test("a commit waits for the WAL with the rows of its start, and that wait is not the store's", async () => {
  const clock = new SimClock();
  const bench = new Bench(clock);
  bench.replica.durableIndexMax = 0;
  bench.entry(1);
  const committed = bench.writer.commit();
  bench.writer.measureWait();
  bench.entry(2);
  clock.advance(5000);
  await settled();
  expect([bench.backend.durable.consistentIndex, bench.writer.measureWait()]).toEqual([0, 0]);
  bench.replica.durableIndexMax = 1;
  bench.barrier.check();
  expect(await committed).toBe(true);
  expect([bench.backend.durable.consistentIndex, bench.durations]).toEqual([1, [7]]);

  const last = bench.writer.commit();
  bench.barrier.close();
  expect(await last).toBe(false);
  await bench.backend.close();
  expect(bench.backend.durable.consistentIndex).toBe(1);
});
