// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { MetricRegistry } from "../telemetry/index.ts";
import { peerMetrics } from "./peer-metrics.ts";

test("only members and the last four removed members have series", () => {
  const registry = new MetricRegistry();
  const observer = peerMetrics(registry, 1n, { monotonicMs: () => 0, unixMs: () => 0 });
  // These are more members than a metric may have series.
  for (let id = 2n; id <= 0x3004n; id++) {
    observer.sent(id, 1);
    observer.received(id, 1);
    observer.sendFailed(id);
    observer.receiveFailed(id);
    observer.roundTrip(id, 1);
    for (const isDone of [true, false]) {
      observer.snapshotsSent.began(id)(isDone);
      observer.snapshotsReceived.began(id)(isDone);
    }
    observer.reached(id, false);
    if (id > 2n) observer.removed(id);
  }
  const peers = new Set(registry.format().match(/(?<=(?:To|From|Remote)=")\w+/g));
  expect([...peers]).toEqual(["2", "3001", "3002", "3003", "3004"]);
});
