// SPDX-License-Identifier: Apache-2.0

import { afterEach, expect, test, vi } from "vitest";
import { RECHECK_MS, waitWhile } from "./wait-while.ts";

const newWords = (): Int32Array => new Int32Array(new SharedArrayBuffer(4));
afterEach(() => vi.restoreAllMocks());

test("a wake-up without a change is ignored, and a change without a wake-up is seen", () => {
  const words = newWords();
  const wait = vi.spyOn(Atomics, "wait").mockReturnValueOnce("ok").mockReturnValueOnce("ok");
  wait.mockImplementationOnce(() => {
    words[0] = 1;
    return "timed-out";
  });
  expect(waitWhile(words, 0, 0)).toBe(true);
  expect(wait.mock.calls.map((call) => call[3])).toEqual([RECHECK_MS, RECHECK_MS, RECHECK_MS]);
});

test("the result says whether the word changed in time", () => {
  expect(waitWhile(newWords(), 0, 0, 0.1)).toBe(false);
  expect(waitWhile(newWords(), 0, 7, 0)).toBe(true);
});
