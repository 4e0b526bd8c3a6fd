// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { diagnose } from "./diagnose.ts";
import { type Change, DOWN, factsWith } from "./testing/sample-facts.ts";

test.each([
  ["a copy fits on a full disk", "defrag", 78e6, 40e6, "1"],
  ["the disk has space", "alarm", 90e6, 40e6, "1"],
  ["no copy fits", undefined, 78e6, 72e6, "1"],
  ["a copy would leave less than 8 MiB", undefined, 48e6, 40e6, "1"],
  ["there is no leader", undefined, 78e6, 40e6, undefined],
])("if %s, NOSPACE beside free pages has the remedy %s", (_, step, free, pagesBytes, leader) => {
  const status = { usedBytes: 4e7, freeBytes: 1e9 };
  const metrics = {
    disk: { usedBytes: 2e9, limitBytes: 2e9 + free },
    pagesBytes,
    shortage: free < 80 * 2 ** 20 ? "disk" : "none",
  };
  const { findings } = diagnose(factsWith([{ alarms: ["NOSPACE"], status, metrics }], { leader }));
  const alarms = findings.filter(({ check }) => check === "alarms");
  expect(alarms.map(({ remedy }) => remedy?.command.split(" ")[2])).toEqual([step]);
  expect(alarms[0]?.advice.includes("--max-wals")).toBe(free < 80 * 2 ** 20);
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
  ["nearly full disk", { used: 850, pages: 145, data: 20, free: 0 }, undefined],
  ["nearly full disk", { used: 850, pages: 145, data: 20, free: 300 }, undefined],
  ["nearly full disk", { used: 820, pages: 100, data: 20, free: 0 }, undefined],
  ["second copy", { used: 700, pages: 400, data: 100, free: 0 }, undefined],
  ["second copy", { used: 700, pages: 280, data: 100, free: 50 }, "defrag"],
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
  const metrics = {
    disk: { usedBytes: 2e9, limitBytes: 2e9 + free },
    pagesBytes: 1.1e9,
    shortage: helps ? "store" : "none",
  };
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

// In MB. The file exceeds the quota.
test.each([
  ["store", { disk: 86, pages: 50, free: 1 }, "Delete keys and compact", undefined],
  ["store", { disk: 300, pages: 50, free: 0 }, "Delete keys and compact", undefined],
  ["disk", { disk: 40, pages: 30, free: 60 }, "remove other files", "defrag"],
  ["disk", { disk: 40, pages: 35, free: 60 }, "remove other files", undefined],
  ["none", { disk: 60, pages: 50, free: 60 }, "An alarm stops writes", "alarm"],
  ["none", { disk: 20, pages: 50, free: 0 }, "remove other files", undefined],
])("NOSPACE with the shortage %s and %j says: %s", (shortage, sizes, advice, step) => {
  const status = { usedBytes: 1e7, freeBytes: sizes.free * 1e6, quotaBytes: 4e7 };
  const disk = { usedBytes: 1e9, limitBytes: 1e9 + sizes.disk * 1e6 };
  const metrics = { shortage, disk, pagesBytes: sizes.pages * 1e6 };
  // The alarm can be that of another member.
  const { findings } = diagnose(factsWith([{ alarms: ["NOSPACE"] }, { status, metrics }]));
  const alarm = findings.find(({ check }) => check === "alarms");
  expect(alarm?.advice).toContain(advice);
  expect(alarm?.remedy?.command.split(" ")[2]).toBe(step);
});

test.each<[string, Change, string | undefined]>([
  ["has the same data", { status: { appliedIndex: 8 } }, "defrag"],
  ["is at another revision", { status: { revision: 9 } }, undefined],
  ["has another compaction", { metrics: { compactRevision: 9 } }, undefined],
  ["is etcdx, which counts less", { metrics: { isEtcdx: true } }, undefined],
])("a full, compacted etcd beside a smaller member that %s", (_, change, expected) => {
  const metrics = { isEtcdx: false, compactRevision: 20_000 };
  const status = { usedBytes: 1e9, freeBytes: 0, revision: 20_000 };
  const smaller = {
    status: { ...status, usedBytes: 4e8, ...change.status },
    metrics: { ...metrics, ...change.metrics },
  };
  const { findings } = diagnose(factsWith([{ alarms: ["NOSPACE"], status, metrics }, smaller]));
  const alarm = findings.find(({ check }) => check === "alarms");
  expect(alarm?.summary).toContain("full store");
  expect(alarm?.remedy?.command.split(" ")[2]).toBe(expected);
});

test.each<[string, number, string | undefined, Change[], boolean]>([
  ["space for twice the data", 3e8, "1", [], true],
  ["less space", 2e8, "1", [], false],
  ["no leader", 3e8, undefined, [], false],
  ["no quorum", 3e8, "1", [DOWN, DOWN], false],
])("whether defrag is worth a try with %s", (_, free, leader, others, is) => {
  const metrics = { disk: { usedBytes: 1e9 - free, limitBytes: 1e9 }, pagesBytes: 4e8 };
  const { findings } = diagnose(factsWith([{ metrics }, ...others], { leader }));
  const found = findings.find(({ summary }) => summary.includes("second copy"));
  expect(found?.advice.includes("try defrag first")).toBe(is);
});

test.each([
  [79, true],
  [80, false],
])("NOSPACE without a current shortage names a disk with %d MiB free: %s", (free, isNamed) => {
  const metrics = { shortage: "none", disk: { usedBytes: 1e9, limitBytes: 1e9 + free * 2 ** 20 } };
  const { findings } = diagnose(factsWith([{ alarms: ["NOSPACE"], metrics }]));
  const alarm = findings.find(({ check }) => check === "alarms");
  expect(alarm?.evidence.includes("the disk of n1")).toBe(isNamed);
  expect(alarm?.advice.includes("--max-wals")).toBe(isNamed);
  expect(alarm?.remedy?.command).toContain("alarm disarm");
});

test.each([
  [0, "then delete keys"],
  [5000, "5,000 compacted rows"],
])("a full store with a backlog of %i rows gets the advice %j", (compactionBacklogRows, advice) => {
  const status = { usedBytes: 2e9, quotaBytes: 1e9 };
  const { findings } = diagnose(factsWith([{ status, metrics: { compactionBacklogRows } }]));
  expect(findings.find(({ summary }) => summary.includes("its quota"))?.advice).toContain(advice);
});
