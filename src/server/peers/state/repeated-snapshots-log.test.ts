// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { repeatedSnapshotsLog } from "./repeated-snapshots-log.ts";

test.each([
  ["two in a row", "aa", 1, []],
  ["one for each member", "abc", 1, []],
  ["long pauses", "aaaa", 11, []],
  ["a long series", "aaaaaaa", 9, ["a"]],
])("snapshots of 20 minutes: %s", (_, receivers, pauseMinutes, expected) => {
  const reported: unknown[] = [];
  const sent = repeatedSnapshotsLog({
    enabled: () => true,
    log: (_level, _caller, _text, fields) => reported.push(fields?.["remote-peer-id"]),
  });
  for (const [at, id] of [...receivers].entries()) {
    const startMs = at * (20 + pauseMinutes) * 60_000;
    sent(BigInt(`0x${id}`), startMs, startMs + 20 * 60_000);
  }
  expect(reported).toEqual(expected);
});
