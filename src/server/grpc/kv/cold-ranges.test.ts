// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import {
  COLD_CLIENT_MS,
  COLD_TIME_FACTOR,
  READ_AHEAD_KEYS,
  READ_AHEAD_WAIT_MS_MAX,
  READ_SLICE_MS,
} from "../../../core/backend/index.ts";
import { Slices } from "../../replica/index.ts";
import { ColdRanges } from "./cold-ranges.ts";

/** The wait for a throttled volume. */
const LONG_WAIT_MS = COLD_CLIENT_MS / COLD_TIME_FACTOR;

function member() {
  const state = {
    nowMs: 0,
    diskReads: 0,
    isOnDisk: false,
    stepMs: 0,
    aheadMs: 0,
    stepPairs: 0,
    needsValues: true,
  };
  const clock = { monotonicMs: () => state.nowMs, unixMs: () => 0 };
  let events: string[] = [];
  let [reading, readingMax] = [0, 0];
  const ranges = new ColdRanges({
    slices: new Slices(clock, setImmediate),
    clock,
    diskReads: () => state.diskReads,
    readAhead: async () => {
      events.push("ahead");
      readingMax = Math.max(readingMax, ++reading);
      await new Promise(setImmediate);
      reading--;
      state.nowMs += state.aheadMs;
      if (state.isOnDisk) state.diskReads++;
    },
  });
  /** The events of a range of three steps. */
  const list = (client: string, change: Partial<typeof state> = {}): Promise<string> =>
    new Promise((resolve, reject) => {
      Object.assign(state, change);
      events = [];
      let left = 3;
      let pairsRead = 0;
      const step = (): boolean => {
        if (state.isOnDisk && events.at(-1) !== "ahead") state.diskReads++;
        state.nowMs += state.stepMs;
        pairsRead += state.stepPairs;
        events.push("step");
        if (--left === 0) resolve(events.join(" "));
        return left === 0;
      };
      const from = new Uint8Array(0);
      const { needsValues } = state;
      const nextRead = (keys: number) => ({ from, to: undefined, keys, needsValues });
      ranges.run(
        {
          step,
          nextRead,
          get pairsRead() {
            return pairsRead;
          },
        },
        client,
        reject,
      );
    });
  return { state, list, readingMax: () => readingMax };
}

test("slices that are slow without reading from the disk are not read ahead", async () => {
  expect(await member().list("a", { stepMs: 10 * READ_SLICE_MS })).toBe("step step step");
});

test("reads from the disk before a slow slice do not have it read ahead", async () => {
  const { state, list } = member();
  await list("a");
  const later = { nowMs: state.nowMs + READ_SLICE_MS, diskReads: 1, stepMs: READ_SLICE_MS };
  expect(await list("a", later)).toBe("step step step");
});

test("after a slice has waited for the disk, its client's slices are read ahead for a while", async () => {
  const { state, list } = member();
  const allAhead = "ahead step ahead step ahead step";
  expect(await list("a", { isOnDisk: true, stepMs: LONG_WAIT_MS })).toBe(
    "step ahead step ahead step",
  );
  const later = { stepMs: 0, aheadMs: 2 * LONG_WAIT_MS, nowMs: state.nowMs + COLD_CLIENT_MS / 2 };
  expect(await list("a", later)).toBe(allAhead);
  expect(await list("b", { isOnDisk: false, aheadMs: 0 })).toBe("step step step");
  expect(await list("a", { nowMs: state.nowMs + COLD_CLIENT_MS - 1 })).toBe(allAhead);
  expect(await list("a", { nowMs: state.nowMs + 1 })).toBe("step step step");
});

test("a short wait for the disk has slices read ahead only for a multiple of its duration", async () => {
  const { state, list } = member();
  await list("a", { isOnDisk: true, stepMs: READ_SLICE_MS });
  const untilMs = READ_SLICE_MS + COLD_TIME_FACTOR * READ_SLICE_MS;
  Object.assign(state, { isOnDisk: false, stepMs: 0 });
  expect(await list("a", { nowMs: untilMs - 1 })).toBe("ahead step ahead step ahead step");
  expect(await list("a", { nowMs: untilMs })).toBe("step step step");
});

test("a slice is still read ahead after it has waited for its turn", async () => {
  const { state, list } = member();
  const events = list("a", { isOnDisk: true, stepMs: READ_SLICE_MS });
  state.nowMs += COLD_CLIENT_MS;
  expect(await events).toMatch(/^step ahead step/);
});

test("a count of cached keys is not read ahead because values are uncached", async () => {
  const { list } = member();
  await list("a", { isOnDisk: true, stepMs: READ_SLICE_MS });
  expect(await list("a", { isOnDisk: false, needsValues: false })).toBe("step step step");
});

test("keys that a slice has left over are not read ahead again", async () => {
  const { list } = member();
  await list("a", { isOnDisk: true, stepMs: READ_SLICE_MS });
  expect(await list("a", { stepPairs: READ_AHEAD_KEYS / 2 })).toBe("ahead step step ahead step");
});

test("many ranges are read ahead one at a time, and clients take turns", async () => {
  const { list, readingMax } = member();
  for (const client of ["a", "b"]) await list(client, { isOnDisk: true, stepMs: LONG_WAIT_MS });
  const ended: string[] = [];
  await Promise.all(
    [..."aaaaaab"].map((client) => list(client, { stepMs: 0 }).then(() => ended.push(client))),
  );
  expect([readingMax(), ended.join("")]).toEqual([1, "baaaaaa"]);
});

test("slices that have waited too long are not read ahead", async () => {
  const { state, list } = member();
  await list("a", { isOnDisk: true, stepMs: LONG_WAIT_MS });
  Object.assign(state, { isOnDisk: false, stepMs: 0, aheadMs: READ_AHEAD_WAIT_MS_MAX });
  const events = await Promise.all([list("a"), list("a"), list("a")]);
  expect(events.at(-1)).toBe(`ahead${" step".repeat(9)}`);
});
