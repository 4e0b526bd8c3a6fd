// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { revisionAfterRestore } from "../../base/revision-key.ts";
import { diagnose } from "./diagnose.ts";
import { factsWith, NOW_MS } from "./testing/sample-facts.ts";

test.each([
  [1, "info"],
  [7, "warning"],
])("%i h after a restore, the old timeline is %s, and nothing is to compact", (hours, severity) => {
  const metrics = { isTimelineAmbiguous: true, settings: [], compactRevision: 0 };
  const change = { metrics, status: { usedBytes: 1e6 } };
  const revision = revisionAfterRestore(0, NOW_MS - hours * 3_600_000);
  const { findings } = diagnose(factsWith([change, change, change], { revision }));
  const found = findings.filter(({ summary }) => /timeline|compacted/.test(summary));
  const grades = new Set(found.map((each) => `${each.check} ${each.severity}`));
  expect(grades).toEqual(new Set([`backups ${severity}`]));
});
