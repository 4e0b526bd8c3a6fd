// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { diagnose } from "./diagnose.ts";
import { factsWith } from "./testing/sample-facts.ts";

test.each([
  [[1000, 1000, 500], 100, ["info: a large delete could exceed the memory limit of n3"]],
  [[1000, 1000, 500], 40, []],
  [[1000, 1000, 600], 100, []],
])("memory limits of %j MB with a store of %i MB", (limits, store, expected) => {
  const changes = limits.map((limit) => ({
    status: { usedBytes: store * 1e6 },
    metrics: { anonymousMemory: { usedBytes: 1e8, limitBytes: limit * 1e6 } },
  }));
  const found = diagnose(factsWith(changes)).findings.filter(({ check }) => check === "settings");
  expect(found.map(({ severity, summary }) => `${severity}: ${summary}`)).toEqual(expected);
});
