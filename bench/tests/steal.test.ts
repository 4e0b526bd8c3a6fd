// SPDX-License-Identifier: Apache-2.0
// @module-tag release

import { expect, test } from "vitest";
import { StealTime } from "../steal.ts";

test("a run is disturbed by its own steal time, not by that before it", () => {
  let line = "cpu  100 0 100 100 0 0 0 900 50 0\ncpu0 1 2";
  const steal = new StealTime(() => line);
  steal.reset();
  line = "cpu  150 0 120 129 0 0 0 901 90 0\ncpu0 1 2";
  expect(steal.percent).toBe(1);
  steal.requireUndisturbed("a.md");
  line = "cpu  200 0 140 140 0 0 0 920 90 0\ncpu0 1 2";
  expect(() => steal.requireUndisturbed("a.md")).toThrow(
    "a.md is not updated, since steal time was 10.0 %",
  );
});
