// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { failedCleanupLog } from "./endpoint.ts";

test("failed cleanups are logged once a minute, with their client", () => {
  let nowMs = 0;
  const lines: unknown[] = [];
  const failed = failedCleanupLog(
    { monotonicMs: () => nowMs },
    { enabled: () => true, log: (_level, _caller, _text, fields) => lines.push(fields) },
  );
  for (nowMs of [0, 59_999, 60_000]) failed(`client-${nowMs}`, new Error("no leader"));
  expect(lines).toMatchObject([
    { "remote-addr": "client-0", error: "no leader" },
    { "remote-addr": "client-60000" },
  ]);
});
