// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { ZeroBlocks } from "./zero-blocks.ts";

test.each([
  ["rare zeros get small blocks", 1000, 0, ["100+8192", "8292+8192", "16484+8192", "24676+5424"]],
  ["more frequent ones get larger blocks", 40, 0, ["100+16384", "16484+13616"]],
  ["without a pause, there is one write", 0, 0, ["100+30000"]],
  ["after a slow write, the rest follows at once", 1000, 50, ["100+8192", "8292+21808"]],
])("%s", (_, pauseMs, writeMs, expected) => {
  let nowMs = 0;
  const blocks = new ZeroBlocks(() => nowMs);
  expect([...blocks.of(0, 30_000)]).toHaveLength(4);
  nowMs += pauseMs;
  const writes = Array.from(blocks.of(100, 30_000), ({ at, bytes }) => {
    nowMs += writeMs;
    return `${at}+${bytes}`;
  });
  expect(writes).toEqual(expected);
});
