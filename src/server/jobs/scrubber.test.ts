// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { BackgroundScheduler, openLmdbBackend } from "../../core/backend/index.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { systemTimers } from "../../platform/system-timers.ts";
import { Scrubber, type ScrubberOptions } from "./scrubber.ts";

/** Ends a loop that would otherwise block this test's timeout too. */
const STEPS_MAX = 1000;

test("a pass that runs while a Raft snapshot replaces the store lets the replacement finish", async () => {
  const backend = await openLmdbBackend(join(tempDir(), "old"));
  onTestFinished(() => backend.close());
  const scheduler = new BackgroundScheduler({
    clock: systemClock,
    timers: systemTimers,
    requests: () => 0,
    writes: () => 0,
  });
  const firstStep = Promise.withResolvers<void>();
  let steps = 0;
  const scrub = () => {
    firstStep.resolve();
    if (++steps === STEPS_MAX) scheduler.stop();
    return backend.scrub();
  };
  const scrubber = new Scrubber({
    intervalMs: 0,
    backend: { scrub, hasAllChecksums: false, usedBytes: 0, finding: undefined },
    store: { beginIndexCheck: () => ({ bytes: 0, step: () => false }) },
    ended: () => {},
    work: scheduler.register(() => 0),
    clock: systemClock,
    logger: { log: () => {} },
  } as unknown as ScrubberOptions);

  let running: Promise<void> | undefined;
  const open = async () => {
    running = scrubber.run();
    await firstStep.promise;
    return openLmdbBackend(join(tempDir(), "received"));
  };
  await backend.replace(open, () => {});
  await running;
  expect(steps).toBeLessThan(STEPS_MAX);
  expect(scrubber.finishedMs).toBeGreaterThan(0);
});
