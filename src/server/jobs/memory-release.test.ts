// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { MemoryRelease } from "./memory-release.ts";

const MIB = 2 ** 20;

function member() {
  const state = { nowMs: 0, usedMib: 100, liveMib: 100, requests: 0, steps: [] as string[] };
  const load = { writtenBytes: 0, isHeavy: false, trims: 0 };
  let timer: { readonly dueMs: number; readonly run: () => void } | undefined;
  const after = (ms: number, run: () => void) => {
    timer = { dueMs: state.nowMs + ms, run };
    return () => {};
  };
  new MemoryRelease({
    limitBytes: 500 * MIB,
    usedBytes: () => state.usedMib * MIB,
    requests: () => state.requests,
    writtenBytes: () => load.writtenBytes,
    adapt: (isHeavy) => Object.assign(load, { isHeavy }),
    trim: () => load.trims++,
    collect: (shrinks) => {
      state.steps.push(shrinks ? "shrink" : "collect");
      state.usedMib = state.liveMib;
      return true;
    },
    flush: async () => void state.steps.push("flush"),
    clock: { monotonicMs: () => state.nowMs, unixMs: () => 0 },
    timers: { after, every: after, soon: (run) => after(0, run) },
  });
  const run = async (seconds: number, perSecond: number): Promise<string[]> => {
    const untilMs = state.nowMs + 1000 * seconds;
    while (timer !== undefined && timer.dueMs <= untilMs) {
      state.requests += (perSecond * (timer.dueMs - state.nowMs)) / 1000;
      state.nowMs = timer.dueMs;
      timer.run();
      await Promise.resolve();
    }
    return state.steps.splice(0);
  };
  return { state, load, run };
}

test("near the limit garbage is collected, but not again while it does not grow", async () => {
  const { state, run } = member();
  state.usedMib = 280;
  expect(await run(20, 2000)).toEqual([]);
  Object.assign(state, { usedMib: 400, liveMib: 350 });
  expect(await run(20, 2000)).toEqual(["collect"]);
  state.usedMib = 380;
  expect(await run(1, 2000)).toEqual(["collect"]);
});

test("when heavy load has ended, the write buffer is flushed and the heap shrinks, once", async () => {
  const { state, run } = member();
  Object.assign(state, { usedMib: 250, liveMib: 150 });
  expect(await run(60, 2000)).toEqual([]);
  expect(await run(25, 300)).toEqual([]);
  expect(await run(60, 300)).toEqual(["flush", "shrink"]);
  state.usedMib = 220;
  expect(await run(60, 300)).toEqual([]);
});

test("heaps may grow under many requests or large writes, and not at a control plane's rate", async () => {
  const { load, run } = member();
  await run(10, 300);
  expect(load.isHeavy).toBe(false);
  await run(0.5, 5000);
  expect(load.isHeavy).toBe(true);
  await run(7, 300);
  expect(load.isHeavy).toBe(false);
  load.writtenBytes += 20 * MIB;
  await run(1, 20);
  expect(load.isHeavy).toBe(true);
});

test("the allocator is trimmed after growth, and not under heavy load", async () => {
  const { state, load, run } = member();
  await run(60, 2000);
  expect(load.trims).toBe(0);
  await run(60, 300);
  expect(load.trims).toBe(1);
  state.usedMib += 10;
  await run(60, 300);
  expect(load.trims).toBe(2);
});
