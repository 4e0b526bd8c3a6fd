// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import type { SoakSample } from "./soak.ts";
import { judgeSpace } from "./space-report.ts";

const level = { fileMib: 100, usedMib: 80, excessMib: 10, backlogRows: 0, anonymousMib: 100 };

test.each([
  ["nothing", {}, [], []],
  ["the use", { usedMib: 115 }, [], ["median use in MiB"]],
  ["the file", { fileMib: 120, excessMib: 30 }, [], ["file beyond the highest use in MiB"]],
  ["the file beyond its bound", { fileMib: 230 }, [], ["largest file 230 MiB"]],
  ["memory", { anonymousMib: 125 }, [], ["median anonymous memory in MiB"]],
  ["the backlog", { backlogRows: 30_000 }, [], ["median backlog in rows"]],
  ["nothing, but a page is lost", {}, ["1 leaked"], ["pages"]],
])("a run in which %s grows", (_name, change, pageProblems, failed) => {
  const samples = Array.from({ length: 8 }, (_, seconds): SoakSample => {
    const { anonymousMib, ...store } = seconds < 6 ? level : { ...level, ...change };
    const load = { requestsPerSecond: 1, latencyP99Ms: 1, loopDelayP99Ms: 1 };
    return { seconds, ...load, residentMib: 0, anonymousMib, store };
  });
  const counts = { peakPerSecond: 1, requests: 1, refused: 0, events: 1, renewals: 1 };
  const { lines, isPassed } = judgeSpace({ ...counts, samples, pageProblems });
  expect(lines.flatMap((line) => /^FAILED: ([^:,]*)/.exec(line)?.[1] ?? [])).toEqual(failed);
  expect(isPassed).toBe(failed.length === 0);
});
