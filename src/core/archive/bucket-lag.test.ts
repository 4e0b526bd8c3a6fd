// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { SimClock } from "../../../test/support/harness/sim-clock.ts";
import { BucketLag } from "./index.ts";

test("the lag is the age of the first missing entry, without the idle time before it", () => {
  const clock = new SimClock();
  const lag = new BucketLag(clock, 0);
  lag.applied(1);
  lag.restorable({ index: 1, unixMs: clock.unixMs() });
  clock.advance(15_000);
  expect(lag.ms).toBe(0);
  for (const index of [2, 3]) {
    lag.applied(index);
    clock.advance(1000);
  }
  expect(lag.ms).toBe(2000);
  lag.restorable({ index: 2, unixMs: clock.unixMs() });
  expect(lag.ms).toBe(1000);
});
