// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { SimClock } from "../../../test/support/harness/sim-clock.ts";
import { silentLogger } from "../../base/contracts/logger.ts";
import { CorruptionError } from "../../core/backend/index.ts";
import { unreadablePage } from "../../core/backend/pages/leaves.ts";
import { FailedReads } from "./failed-reads.ts";

test("an I/O error counts for a minute, and a corrupt page is no I/O error", () => {
  const clock = new SimClock();
  const reads = new FailedReads(clock, silentLogger);
  const steps = [
    () => reads.report(new CorruptionError("does not match its checksum")),
    () => reads.report(unreadablePage("data.mdb", 8192, new Error("EIO"))),
    () => clock.advance(59_999),
    () => clock.advance(1),
  ];
  const hasDiskErrorAfter = steps.map((step) => {
    step();
    return reads.hasDiskError;
  });
  expect(hasDiskErrorAfter).toEqual([false, true, true, false]);
});

test("a page stays unreadable for over a minute only after two failed scrubs in a row", () => {
  const clock = new SimClock();
  const reads = new FailedReads(clock, silentLogger);
  const seen = [true, false, true, true, false].map((hasFailed) => {
    reads.scrubEnded(hasFailed);
    expect(reads.hasUnreadablePage).toBe(hasFailed);
    clock.advance(60_000);
    expect([reads.hasDiskError, reads.hasFailed]).toEqual([false, false]);
    return reads.hasUnreadablePage;
  });
  expect(seen).toEqual([false, false, false, true, false]);
});
