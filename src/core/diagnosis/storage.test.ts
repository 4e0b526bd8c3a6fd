// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { diagnose } from "./diagnose.ts";
import { factsWith } from "./testing/sample-facts.ts";

test.each([
  ["a copy fits on a full disk", "defrag", 78e6, 40e6, "1"],
  ["the disk has space", "alarm", 90e6, 40e6, "1"],
  ["no copy fits", "alarm", 78e6, 72e6, "1"],
  ["a copy would leave less than 8 MiB", "alarm", 48e6, 40e6, "1"],
  ["there is no leader", undefined, 78e6, 40e6, undefined],
])("if %s, NOSPACE beside free pages has the remedy %s", (_, step, free, pagesBytes, leader) => {
  const status = { usedBytes: 2e7, freeBytes: 1e9 };
  const metrics = { disk: { usedBytes: 2e9, limitBytes: 2e9 + free }, pagesBytes };
  const { findings } = diagnose(factsWith([{ alarms: ["NOSPACE"], status, metrics }], { leader }));
  const alarms = findings.filter(({ check }) => check === "alarms");
  expect(alarms.map(({ remedy }) => remedy?.command.split(" ")[2])).toEqual([step]);
  expect(alarms[0]?.advice.includes("Restore the quorum first")).toBe(leader === undefined);
});
