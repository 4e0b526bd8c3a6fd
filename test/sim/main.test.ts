// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";

/** 60 ms: a batch begins its first seed, and cannot finish a hundred. */
const SHORT_TIME = "--minutes=0.001";

test.each([
  [["--seeds=100", SHORT_TIME], 1],
  [[SHORT_TIME], 0],
])("a batch with %j that reaches its time limit exits with %i", (flags, code) => {
  const words = [join(import.meta.dirname, "main.ts"), ...flags];
  const { status, stdout } = spawnSync(process.execPath, words, { encoding: "utf8" });
  expect([status, /ended the batch after \d+ of 100 seeds/.test(stdout)]).toEqual([
    code,
    code === 1,
  ]);
});
