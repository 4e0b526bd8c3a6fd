// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { type Load, MemoryRelease } from "./memory-release.ts";

const MIB = 2 ** 20;

/** `share` is the member's random number, from 0 to 1. */
function member(share = 0) {
  const state = { nowMs: 0, usedMib: 100, liveMib: 100, requests: 0, steps: [] as string[] };
  const load = { writtenBytes: 0, trims: 0, incrementalSeconds: [] as number[], isInUse: false };
  const cpu = { share: 0, ms: 0, measure: 0, reports: 0, changes: [] as Load[] };
  const faults = { isHeapLarge: false };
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
    busyMs: () => [0, 1].map((at) => (at === cpu.measure ? cpu.ms : 0)),
    onLoad: (reported) => {
      cpu.reports++;
      if (reported !== (cpu.changes.at(-1) ?? "medium")) cpu.changes.push(reported);
    },
    trim: () => load.trims++,
    collectIncrementally: (isInUse) => {
      load.incrementalSeconds.push(Math.floor(state.nowMs / 1000));
      load.isInUse = isInUse;
    },
    random: { intBelow: (bound) => share * bound },
    collect: () => {
      if (faults.isHeapLarge) return false;
      state.steps.push("collect");
      state.usedMib = state.liveMib;
      return true;
    },
    clock: { monotonicMs: () => state.nowMs, unixMs: () => 0 },
    timers: { after, every: after, soon: (run) => after(0, run) },
  });
  const run = async (seconds: number, perSecond: number): Promise<string[]> => {
    const untilMs = state.nowMs + 1000 * seconds;
    while (timer !== undefined && timer.dueMs <= untilMs) {
      state.requests += (perSecond * (timer.dueMs - state.nowMs)) / 1000;
      cpu.ms += cpu.share * (timer.dueMs - state.nowMs);
      state.nowMs = timer.dueMs;
      timer.run();
      await Promise.resolve();
    }
    return state.steps.splice(0);
  };
  return { state, load, cpu, faults, run };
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

test("far from the limit no collection is forced, also when heavy load has ended", async () => {
  const { state, run } = member();
  state.usedMib = 250;
  expect([await run(60, 2000), await run(600, 300)]).toEqual([[], []]);
});

test("a few large writes are heavy load too", async () => {
  const { load, run } = member();
  for (let second = 0; second < 70; second++) {
    load.writtenBytes += 20 * MIB;
    await run(1, 20);
  }
  expect(load.trims).toBe(0);
});

test("the allocator is trimmed after growth, and not under heavy load", async () => {
  const { state, load, run } = member();
  await run(60, 2000);
  expect(load.trims).toBe(0);
  await run(30, 300);
  expect(load.trims).toBe(1);
  state.usedMib += 10;
  await run(30, 300);
  expect(load.trims).toBe(2);
});

test("without growth, the allocator is trimmed once a minute", async () => {
  const { load, run } = member();
  await run(200, 300);
  expect(load.trims).toBe(4);
});

test("a heap that is too large to be collected does not prevent trims", async () => {
  const { state, load, faults, run } = member();
  state.usedMib = 400;
  faults.isHeapLarge = true;
  expect(await run(60, 300)).toEqual([]);
  expect(load.trims).toBeGreaterThan(0);
  faults.isHeapLarge = false;
  expect(await run(5, 300)).toEqual(["collect"]);
});

test("members collect incrementally at different times, and only under light load", async () => {
  const members = [member(0), member(0.625)];
  for (const { run } of members) {
    await run(65, 2000);
    await run(140, 100);
  }
  expect(members.map(({ load }) => load.incrementalSeconds)).toEqual([
    [120, 160, 200],
    [130, 195],
  ]);
});

test.for([
  [190, [40, 80]],
  [210, []],
] as const)("at %i requests a second, threads collect at seconds %j", async ([rate, seconds]) => {
  const { load, run } = member();
  await run(85, rate);
  expect(load.incrementalSeconds).toEqual(seconds);
});

test.for([
  [9, false],
  [11, true],
] as const)("at %i requests a second, a member is in use: %s", async ([rate, isInUse]) => {
  const { load, run } = member();
  await run(45, rate);
  expect(load).toMatchObject({ incrementalSeconds: [40], isInUse });
});

test("an unchanged load is reported every five seconds, since the young generation may have changed", async () => {
  const { cpu, run } = member();
  await run(22, 5);
  expect(cpu.reports).toBe(4);
});

test.each([0, 1])("each change of the busy time %i is reported", async (measure) => {
  const { cpu, run } = member();
  cpu.measure = measure;
  for (const share of [0.9, 0.1, 0.2, 0.5, 1.5]) {
    cpu.share = share;
    await run(10, 5);
  }
  expect(cpu.changes).toEqual(["light", "medium"]);
});

test("many requests are no light load, even if a CPU limit leaves them little time", async () => {
  const { cpu, run } = member();
  cpu.share = 0.25;
  await run(10, 5);
  await run(4, 2000);
  expect(cpu.changes).toEqual(["light", "medium"]);
});

test("one busy second, as for a list, does not end light load", async () => {
  const { cpu, run } = member();
  for (const share of [0.1, 0.1, 0.1, 0.1, 0.1, 0.1, 0.9, 0.1, 0.1, 0.1, 0.1]) {
    cpu.share = share;
    await run(1, 100);
  }
  expect(cpu.changes).toEqual(["light"]);
});
