// SPDX-License-Identifier: Apache-2.0
// @module-tag chaos

import { expect, test } from "vitest";
import { judgeGrowth } from "./growth.ts";

test("a figure that still grows is not level, unlike one that has stopped or only varies", () => {
  const samples = Array.from({ length: 30 }, (_, at) => ({
    growing: 100 + 2 * at,
    stopped: 10 * Math.min(at, 10),
    varying: at % 5 === 0 ? 500 : 100,
  }));
  expect(judgeGrowth(samples)).toEqual([
    { text: "growing: 130, then 150", isLevel: false },
    { text: "stopped: 100, then 100", isLevel: true },
    { text: "varying: 100, then 100", isLevel: true },
  ]);
});
