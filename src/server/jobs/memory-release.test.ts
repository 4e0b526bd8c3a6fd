// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { MemoryRelease } from "./memory-release.ts";

const MIB = 2 ** 20;

function member() {
  const state = { nowMs: 0, usedMib: 100, liveMib: 100, requests: 0, steps: [] as string[] };
  let timer: { readonly dueMs: number; readonly run: () => void } | undefined;
  const after = (ms: number, run: () => void) => {
    timer = { dueMs: state.nowMs + ms, run };
    return () => {};
  };
  new MemoryRelease({
    limitBytes: 500 * MIB,
    usedBytes: () => state.usedMib * MIB,
    requests: () => state.requests,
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
  return { state, run };
}

test("near the limit garbage is collected, but not again while it does not grow", async () => {
  const { state, run } = member();
  state.usedMib = 280;
  expect(await run(20, 1000)).toEqual([]);
  Object.assign(state, { usedMib: 400, liveMib: 350 });
  expect(await run(20, 1000)).toEqual(["collect"]);
  state.usedMib = 380;
  expect(await run(1, 1000)).toEqual(["collect"]);
});

test("when load has ended, the write buffer is flushed and the heap shrinks, once", async () => {
  const { state, run } = member();
  Object.assign(state, { usedMib: 250, liveMib: 150 });
  expect(await run(30, 1000)).toEqual([]);
  expect(await run(8, 5)).toEqual([]);
  expect(await run(60, 5)).toEqual(["flush", "shrink"]);
  state.usedMib = 220;
  expect(await run(60, 5)).toEqual([]);
});
