// SPDX-License-Identifier: Apache-2.0
// @module-tag chaos

import { expect, test } from "vitest";
import type { SoakResult, SoakSample } from "./soak.ts";
import { judgeSpace } from "./space-report.ts";

const level = {
  fileMib: 100,
  usedMib: 80,
  excessMib: 10,
  backlogRows: 0,
  anonymousMib: 100,
  defragmentations: 0,
};

/** The failed checks of a run whose last quarter differs from the others. */
function failures(
  change: Partial<typeof level>,
  run: Partial<SoakResult> = {},
  minutes = 60,
): string[] {
  const samples = Array.from({ length: 8 }, (_, at): SoakSample => {
    const { anonymousMib, ...store } = at < 6 ? level : { ...level, ...change };
    const load = { requestsPerSecond: 1, latencyP99Ms: 1, loopDelayP99Ms: 1 };
    return { seconds: ((at + 1) * minutes * 60) / 8, ...load, residentMib: 0, anonymousMib, store };
  });
  const counts = { peakPerSecond: 1, requests: 900, refused: 0, events: 1, renewals: 1 };
  const { lines, isPassed } = judgeSpace({ ...counts, samples, pageProblems: [], ...run });
  const failed = lines.flatMap((line) => /^FAILED: ([^:,]*)/.exec(line)?.[1] ?? []);
  expect(isPassed).toBe(failed.length === 0);
  return failed;
}

test.each([
  ["nothing grows", {}, {}, []],
  ["the use grows", { usedMib: 115 }, {}, ["median use in MiB"]],
  ["the file grows", { fileMib: 120, excessMib: 30 }, {}, ["file beyond the highest use in MiB"]],
  ["the file exceeds its bound", { fileMib: 230 }, {}, ["largest file 230 MiB"]],
  ["a defragmentation keeps the file level", { defragmentations: 1 }, {}, ["defragmentations"]],
  ["memory grows", { anonymousMib: 125 }, {}, ["median anonymous memory in MiB"]],
  ["the backlog grows", { backlogRows: 30_000 }, {}, ["median backlog in rows"]],
  ["a page is lost", {}, { pageProblems: ["1 leaked"] }, ["pages"]],
  ["few calls are answered", {}, { requests: 899 }, ["requests"]],
  ["a call is refused", {}, { refused: 1 }, ["refused"]],
])("an hour in which %s", (_name, change, run, failed) => {
  expect(failures(change, run)).toEqual(failed);
});

test("a short run allows for free pages that are still settling", () => {
  expect(failures({ excessMib: 44 }, {}, 8)).toEqual([]);
  expect(failures({ excessMib: 45 }, {}, 8)).toEqual(["file beyond the highest use in MiB"]);
});
