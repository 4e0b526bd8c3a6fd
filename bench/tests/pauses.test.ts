// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { busyTimes } from "../pauses.ts";

function node(id: number, functionName: string, url = "", children: number[] = []) {
  const callFrame = { functionName, url, scriptId: "0", lineNumber: 0, columnNumber: 0 };
  return { id, children, callFrame };
}

test("a busy time ends at an idle sample, and is named after its innermost large function", async () => {
  const nodes = [
    node(1, "(root)", "", [2, 3, 4]),
    node(2, "(idle)"),
    node(3, "(garbage collector)"),
    node(4, "processImmediate", "node:internal/timers", [5]),
    node(5, "turn", "loop.js", [6, 7]),
    node(6, "revoke", "lease.js"),
    node(7, "send", "peer.js"),
  ];
  const times = (id: number, count: number): number[] => new Array(count).fill(id);
  const samples = [[2], times(6, 8), times(7, 4), [2], times(7, 9), [2], times(3, 10), [2]].flat();
  const profile = { nodes, samples, timeDeltas: samples.map(() => 2000), startTime: 0, endTime: 0 };
  expect(await busyTimes(profile)).toEqual([
    { cause: "lease.revoke", samples: 12, millis: 24 },
    { cause: "(garbage collector)", samples: 10, millis: 20 },
  ]);
});
