// SPDX-License-Identifier: Apache-2.0
// @module-tag chaos

import { join } from "node:path";
import { expect, test } from "vitest";
import { orLeftOut } from "../../../support/harness/left-out.ts";
import { EVENTS, type LeakEvent } from "./events.ts";
import { measure } from "./measure.ts";
import { canSample } from "./sample.ts";

const canRun = orLeftOut(canSample, "the leak test needs Linux on x86-64, with glibc");

test.runIf(canRun)("a planted leak of 96 bytes for each connection is found", async () => {
  const event = EVENTS.find(({ name }) => name === "connection-grpc") as LeakEvent;
  const checkout = join(import.meta.dirname, "../../../..");
  const options = {
    checkout,
    scale: 1,
    hasClientThread: true,
    plantsLeak: true,
    heapSnapshots: undefined,
  };
  const { leaks } = await measure(event, options);
  const found = Object.fromEntries(leaks.map(({ figure, perEvent }) => [figure, perEvent]));
  // Memory that is released once can hide the growth of the heap in one window, but not that of the objects.
  expect(found).toMatchObject({ objects: expect.closeTo(1, 0) });
});
