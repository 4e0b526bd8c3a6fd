// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { diagnose } from "./diagnose.ts";
import { type Change, factsWith } from "./testing/sample-facts.ts";

test.each([
  ["a copy fits on a full disk", "defrag", 78e6, 40e6, "1"],
  ["the disk has space", "alarm", 90e6, 40e6, "1"],
  ["no copy fits", "alarm", 78e6, 72e6, "1"],
  ["a copy would leave less than 8 MiB", "alarm", 48e6, 40e6, "1"],
  ["there is no leader", undefined, 78e6, 40e6, undefined],
])("if %s, NOSPACE beside free pages has the remedy %s", (_, step, free, pagesBytes, leader) => {
  const status = { usedBytes: 4e7, freeBytes: 1e9 };
  const metrics = { disk: { usedBytes: 2e9, limitBytes: 2e9 + free }, pagesBytes };
  const { findings } = diagnose(factsWith([{ alarms: ["NOSPACE"], status, metrics }], { leader }));
  const alarms = findings.filter(({ check }) => check === "alarms");
  expect(alarms.map(({ remedy }) => remedy?.command.split(" ")[2])).toEqual([step]);
  expect(alarms[0]?.advice.includes("Restore the quorum first")).toBe(leader === undefined);
});

const remedyOf = (change: Change, summary: string) =>
  diagnose(factsWith([change]))
    .findings.find((one) => one.summary.includes(summary))
    ?.remedy?.command.split(" ")[2];

// In MB, on a disk of 1,000.
test.each([
  ["nearly full disk", { used: 850, pages: 50, data: 40, free: 51 }, "defrag"],
  ["nearly full disk", { used: 850, pages: 50, data: 40, free: 50 }, undefined],
  ["nearly full disk", { used: 850, pages: 145, data: 100, free: 300 }, undefined],
  ["nearly full disk", { used: 850, pages: 145, data: 20, free: 0 }, "defrag"],
  ["second copy", { used: 700, pages: 400, data: 100, free: 0 }, "defrag"],
  ["second copy", { used: 700, pages: 400, data: 300, free: 0 }, undefined],
])("%s with %j has the remedy %s", (summary, { used, pages, data, free }, expected) => {
  const status = { usedBytes: data * 1e6, freeBytes: free * 1e6 };
  const metrics = { disk: { usedBytes: used * 1e6, limitBytes: 1e9 }, pagesBytes: pages * 1e6 };
  expect(remedyOf({ status, metrics }, summary)).toBe(expected);
});

test.each([
  ["nearly full disk", [], 1.5e8, false],
  ["a full disk", ["NOSPACE"], 3e7, false],
  ["a full disk", ["NOSPACE"], 7e7, true],
])("%s with %j and %d bytes free advises a compaction: %s", (summary, alarms, free, helps) => {
  const metrics = { disk: { usedBytes: 2e9, limitBytes: 2e9 + free }, pagesBytes: 1.1e9 };
  const { findings } = diagnose(factsWith([{ alarms, metrics }]));
  const advice = findings.find((one) => one.summary.includes(summary))?.advice ?? "";
  expect([advice.includes("compact"), advice.includes("--max-wals")]).toEqual([helps, true]);
});

test.each([
  ["etcd", 0.21e9, 5, "defrag"],
  ["etcd", 0.2e9, 5, "compaction"],
  ["etcdx", 0.4e9, 5, "compaction"],
  ["etcdx", 0.4e9, 20_000, undefined],
])(
  "a full %s with %d free bytes, compacted at %d, has the remedy %s",
  (program, freeBytes, compactRevision, expected) => {
    const metrics = { isEtcdx: program === "etcdx", compactRevision };
    const change = { status: { usedBytes: 1e9, freeBytes }, metrics };
    expect(remedyOf({ ...change, alarms: ["NOSPACE"] }, "full store")).toBe(expected);
    expect(remedyOf(change, "its quota")).toBe(expected);
  },
);
