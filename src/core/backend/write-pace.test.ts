// SPDX-License-Identifier: Apache-2.0

import { describe, expect, it } from "vitest";
import {
  COMMIT_BYTES,
  COMMIT_BYTES_MIN,
  STEP_PAGES_FIRST,
  STEP_PAGES_MAX,
  STEP_PAGES_MIN,
  TRANSACTION_MS_MAX,
} from "./limits.ts";
import { nextCommitBytes, nextStepPages } from "./write-pace.ts";

describe("the size of background transactions", () => {
  const pagesAfter = (pages: number, steps: number, tookMs: number): number =>
    steps === 0 ? pages : pagesAfter(nextStepPages(pages, tookMs), steps - 1, tookMs);

  it("is as large as the disk allows, within limits", () => {
    expect(pagesAfter(STEP_PAGES_FIRST, 50, 0)).toBe(STEP_PAGES_MAX);
    expect(pagesAfter(STEP_PAGES_MAX, 1, 100)).toBe(STEP_PAGES_MAX / 2);
    expect(pagesAfter(STEP_PAGES_MAX, 50, TRANSACTION_MS_MAX)).toBe(STEP_PAGES_FIRST);
    expect(pagesAfter(STEP_PAGES_FIRST, 50, 2 * TRANSACTION_MS_MAX)).toBe(STEP_PAGES_MIN);
    expect(pagesAfter(STEP_PAGES_MIN, 50, 50)).toBe(STEP_PAGES_FIRST);
  });

  it("needs one step to adapt to a disk that has become much slower", () => {
    expect(pagesAfter(STEP_PAGES_MAX, 1, 16 * TRANSACTION_MS_MAX)).toBe(STEP_PAGES_MAX / 16);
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
