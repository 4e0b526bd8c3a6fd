// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { BackgroundScheduler, type BackgroundWork } from "./background-scheduler.ts";
import { STEP_MS_MAX, STEP_PAGES_FIRST, STEP_PAGES_MAX, STEP_SCALE_MAX } from "./limits.ts";

const STEP_MS = 0.5;
/** Clients use this much of each iteration. */
const CLIENT_MS = 1;

/** A scheduler in virtual time, whose timers fire immediately. */
function simulate(hasClients = true) {
  const time = { nowMs: 0, pauses: [] as number[] };
  const fire = (ms: number, run: () => void): (() => void) => {
    time.nowMs += ms;
    queueMicrotask(run);
    return () => {};
  };
  const count = (): number => (hasClients ? time.nowMs : 0);
  const scheduler = new BackgroundScheduler({
    clock: { monotonicMs: () => time.nowMs },
    timers: {
      after: (ms, run) => {
        time.pauses.push(ms);
        return fire(ms, run);
      },
      soon: (run) => fire(hasClients ? CLIENT_MS : 0, run),
    },
    requests: count,
    writes: count,
  });
  const workFor = async (work: BackgroundWork, slices: number): Promise<number> => {
    let workedMs = 0;
    for (let slice = 0; slice < slices; slice++) {
      workedMs += await work.slice(() => {
        time.nowMs += STEP_MS;
        return true;
      });
    }
    return workedMs;
  };
  return { time, scheduler, workFor };
}

test.each([
  [0, 0.23],
  [0.25, 0.38],
  [0.5, 0.6],
  [0.75, 0.86],
  [1, 0.96],
  [7, 0.96],
])("at a pressure of %d a job gets %d of a busy main thread", async (pressure, share) => {
  const { time, scheduler, workFor } = simulate();
  const work = scheduler.register(() => pressure);
  expect((await workFor(work, 200)) / time.nowMs).toBeCloseTo(share, 1);
});

test("without clients a job gets all of the main thread", async () => {
  const { time, scheduler, workFor } = simulate(false);
  const work = scheduler.register(() => 0);
  expect(await workFor(work, 20)).toBe(time.nowMs);
});

test("jobs on schedule share one budget, and one under pressure does not wait for their pauses", async () => {
  const run = async (pressure: number) => {
    const { time, scheduler, workFor } = simulate();
    const jobs = [0, 0, pressure].map((each) => scheduler.register(() => each));
    const worked = await Promise.all(jobs.map((work) => workFor(work, 100)));
    return worked.map((ms) => Math.round((100 * ms) / time.nowMs));
  };
  expect(await run(0)).toEqual([8, 8, 8]);
  expect(await run(1)).toEqual([5, 5, 80]);
});

test.each([
  ["a fast disk", 0, 0.001, STEP_PAGES_MAX],
  ["a fast disk", 1, 0.001, STEP_PAGES_MAX * STEP_SCALE_MAX],
  ["a slow disk", 0, 1, STEP_PAGES_FIRST],
  ["a slow disk", 1, 1, STEP_MS_MAX],
])("on %s, transactions at a pressure of %d level off", async (_disk, pressure, pageMs, pages) => {
  const { time, scheduler } = simulate();
  const work = scheduler.register(() => pressure);
  for (let step = 0; step < 50; step++) {
    time.nowMs += work.pages * pageMs;
    await work.wrote(work.pages * pageMs);
  }
  expect(Math.abs(work.pages - pages)).toBeLessThanOrEqual(1);
  expect(time.pauses.length > 0).toBe(pressure === 0);
  work.begin();
  expect(work.pages).toBe(STEP_PAGES_FIRST);
});

test("a step that throws fails its own slice only", async () => {
  const { scheduler, workFor } = simulate();
  const [one, other] = [scheduler.register(() => 0), scheduler.register(() => 0)];
  const failed = one.slice(() => expect.fail("corrupted"));
  const worked = workFor(other, 1);
  await expect(failed).rejects.toThrow("corrupted");
  expect(await worked).toBe(1.5);
});

test("a stop ends pauses, and no step runs after it", async () => {
  const never = (): (() => void) => () => {};
  const scheduler = new BackgroundScheduler({
    clock: { monotonicMs: () => 0 },
    timers: { after: never, soon: never },
    requests: () => 0,
    writes: () => 0,
  });
  const [one, other] = [scheduler.register(() => 0), scheduler.register(() => 0)];
  const waits = Promise.all([one.pause(1000), other.slice(() => expect.fail("a step"))]);
  scheduler.stop();
  expect([await waits, one.isStopped]).toEqual([[undefined, 0], true]);
  one.begin();
  await one.wrote(1000);
  expect(one.pages).toBeLessThan(64);
  // With enough space, the last flush of the index takes large steps, however slow the disk is.
  scheduler.stop(true);
  expect(one.pages).toBe(2048);
});
