// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { letOthersIn } from "./let-others-in.ts";

test("a rest is short, and one", () => {
  const start = performance.now();
  for (let rest = 0; rest < 40; rest++) letOthersIn();
  // 50 microseconds each, by a clock that may be coarse.
  expect(performance.now() - start).toBeGreaterThan(1);
});
