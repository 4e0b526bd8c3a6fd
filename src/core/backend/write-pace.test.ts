// SPDX-License-Identifier: Apache-2.0

import { describe, expect, it } from "vitest";
import { COMMIT_BYTES } from "./backend.ts";
import {
  BACKLOG_MAX,
  COMMIT_BYTES_MIN,
  nextCommitBytes,
  STEP_PAGES_FIRST,
  STEP_PAGES_MAX,
  STEP_PAGES_MIN,
  TRANSACTION_MS_MAX,
  WritePace,
} from "./write-pace.ts";

describe("the pace of background writes", () => {
  const report = { tookMs: 10, written: 1000, gathered: 10, backlog: 0.25, isUrgent: false };
  const pagesAfter = (pace: WritePace, steps: number, tookMs: number): number => {
    for (let step = 0; step < steps; step++) pace.stepped({ ...report, tookMs });
    return pace.pages;
  };

  it("makes transactions as large as the disk allows, within limits", () => {
    const pace = new WritePace();
    expect(pagesAfter(pace, 50, 0)).toBe(STEP_PAGES_MAX);
    expect(pagesAfter(pace, 1, 100)).toBe(STEP_PAGES_MAX / 2);
    expect(pagesAfter(pace, 50, TRANSACTION_MS_MAX)).toBe(STEP_PAGES_FIRST);
    expect(pagesAfter(pace, 50, 2 * TRANSACTION_MS_MAX)).toBe(STEP_PAGES_MIN);
    expect(pagesAfter(pace, 50, 50)).toBe(STEP_PAGES_FIRST);
  });

  it("needs one step to adapt to a disk that has become much slower", () => {
    const pace = new WritePace();
    pagesAfter(pace, 50, 0);
    expect(pagesAfter(pace, 1, 16 * TRANSACTION_MS_MAX)).toBe(STEP_PAGES_MAX / 16);
  });

  it("begins with small transactions, whatever the previous flush ended with", () => {
    const pace = new WritePace();
    pagesAfter(pace, 50, 0);
    pace.begin();
    expect(pace.pages).toBe(STEP_PAGES_FIRST);
  });

  it.each([
    ["pauses while clients write", {}, 20, 0],
    ["does not pause without writes", { gathered: 0 }, 0, 0],
    ["does not pause when a commit waits", { isUrgent: true }, 0, 0],
    ["does not pause when writers are ahead", { gathered: 3000 }, 0, 0],
    ["keeps up with them when the buffer fills", { gathered: 3000, backlog: BACKLOG_MAX }, 0, 3000],
  ])("%s", (_name, change, pauseMs, operationsMin) => {
    const pace = new WritePace();
    pace.stepped({ ...report, ...change });
    expect(pace).toMatchObject({ pauseMs, operationsMin });
  });
});

describe("the size at which rows are committed", () => {
  const MB = 1_000_000;
  it.each([
    ["shrinks after a slow commit", 2 * MB, MB, 4 * TRANSACTION_MS_MAX, MB / 4],
    ["has a lower limit", 2 * MB, 100, 10_000, COMMIT_BYTES_MIN],
    ["ignores a large entry that was written quickly for its size", 2 * MB, 90 * MB, 1000, 2 * MB],
    ["grows after a fast commit", MB, MB, 10, 1.25 * MB],
    ["does not grow after a small one", MB, 100, 1, MB],
    ["has an upper limit", COMMIT_BYTES, COMMIT_BYTES, 1, COMMIT_BYTES],
  ])("%s", (_name, limit, bytes, tookMs, next) => {
    expect(nextCommitBytes(limit, bytes, tookMs)).toBe(next);
  });
});
