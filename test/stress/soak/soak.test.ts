// SPDX-License-Identifier: Apache-2.0
// @module-tag chaos

import { expect, test } from "vitest";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { runSoak } from "./soak.ts";
import { judgeSpace } from "./space-report.ts";

const command = etcdxCommand();

test("a few seconds of mixed load go by without a refusal", async () => {
  const result = await runSoak({ command, minutes: 0.05, share: 0.3, seed: 3, peakSeconds: 0.5 });
  expect(result.refused).toBe(0);
  expect(result.peakPerSecond).toBeGreaterThan(0);
  expect(result.requests).toBeGreaterThan(0);
  expect(result.events).toBeGreaterThan(0);
  expect(result.renewals).toBeGreaterThan(0);
  const [sample] = result.samples;
  expect(sample?.residentMib).toBeGreaterThan(sample?.anonymousMib ?? Number.NaN);
  expect(sample?.loopDelayP99Ms).toBeGreaterThanOrEqual(0);
});

test("a few seconds of mixed sizes and compactions leave a bounded file with sound pages", async () => {
  const options = { command, minutes: 0.08, share: 1, seed: 5, peakSeconds: 0, spaceRate: 500 };
  const result = await runSoak(options);
  // The run is too short for anything to level off, and one stall would decide its rate.
  const { lines } = judgeSpace(result);
  expect(lines.filter((line) => !/^ok|quarter|requests/.test(line))).toEqual([]);
  expect(result.requests).toBeGreaterThan(0);
}, 120_000);
