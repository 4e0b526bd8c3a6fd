// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import {
  cpuTable,
  headline,
  MEMORY_AT_END,
  MEMORY_HIGHEST,
  summaryTable,
  totalsTable,
  workloadTable,
} from "../../../bench/cluster/report.ts";
import { readOptions } from "../../../bench/options.ts";
import { replacePart } from "../../../bench/pages.ts";
import { medians, violations } from "../../../bench/scenarios/report.ts";
import { selectNames } from "../../../bench/select.ts";

function round(seconds: number, slowestMillis = 9) {
  const cpuMicros = seconds * 1e5;
  const threadMicros = { kernel: 0.25 * cpuMicros, main: 0.75 * cpuMicros };
  return { operations: 1000, seconds, p99Millis: seconds, slowestMillis, cpuMicros, threadMicros };
}

test("the CPU time is divided only for the workloads that are behind", () => {
  const results = [1, 4].map((seconds) => ({
    name: `takes-${seconds}`,
    rounds: [[round(seconds)], [round(2)]],
  }));
  expect(cpuTable(results).split("\n").slice(2)).toEqual([
    "| takes-4 | 100 / 50 | 300 / 150 | 0 / 0 | 0 / 0 |",
  ]);
});

test("a row has the medians of its rounds, but the slowest request of all", () => {
  const rounds = [[round(1), round(4, 90), round(0.5)], [round(2)]];
  expect(workloadTable([{ name: "put", rounds }]).split("\n")[2]).toBe(
    "| put | 1,000 / 500 = **2.00×** | 1 / 2 = **0.50×** | 90 / 9 = **10.00×** | 100 / 200 = **0.50×** |",
  );
});

test("the summary has the median ratio, and names the slower workloads", () => {
  const results = [1, 2, 4, 8].map((seconds) => ({
    name: `takes-${seconds}`,
    rounds: [[round(seconds)], [round(4)]],
  }));
  expect(summaryTable(results, 3)).toContain("| median throughput | 1.50× |");
  expect(summaryTable(results, 3)).toContain("| workloads with a lower throughput | takes-8 |");
});

test("the README gets three figures with their conditions", () => {
  const results = [1, 2, 4, 8].map((seconds) => ({
    name: `takes-${seconds}`,
    rounds: [[round(seconds)], [round(4)]],
  }));
  const totals = [
    { name: MEMORY_AT_END, values: [300.4, 100] },
    { name: MEMORY_HIGHEST, values: [400, 500] },
  ];
  const conditions = { reference: "etcd 3.7.4", members: 3, keys: 100_000, machine: "2 × Z80" };
  const text = headline(results, totals, conditions);
  expect(text.split("\n")).toEqual([
    "One run of 4 workloads (reads, writes, lists, watches, leases and locks) against etcdx and etcd 3.7.4.",
    "Each cluster has 3 members and starts with 100,000 keys, with fsync on and without TLS.",
    "The members and etcd's Go client share one machine (CPUs: 2 × Z80).",
    "",
    "- **Throughput:** 1.50× etcd's, as the median of the workloads. It is lower than etcd's in 1 of them.",
    "- **Latency (p99):** 0.75× etcd's, as the median of the workloads. It is higher than etcd's in 1 of them.",
    "- **Memory of a member,** without cached files: up to 400 MiB (etcd: 500 MiB) after a workload, and 300 MiB (etcd: 100 MiB) at the end.",
  ]);
});

test.each([
  ["README.md", "results"],
  ["bench/README.md", "results"],
  ["bench/README.md", "scenarios"],
])("%s has a place for the %s", (path, part) => {
  const page = readFileSync(new URL(`../../../${path}`, import.meta.url), "utf8");
  expect(replacePart(page, part, () => "new")).toContain(
    `<!-- ${part} -->\n\nnew\n\n<!-- end of ${part} -->`,
  );
});

test("workloads are selected by name or pattern, and keep their order", () => {
  const names = ["get", "put", "put-1mb", "lock"];
  expect(selectNames(names)).toEqual(names);
  expect(selectNames(names, "put,get")).toEqual(["get", "put"]);
  expect(selectNames(names, "put*")).toEqual(["put", "put-1mb"]);
  expect(() => selectNames(names, "get,list")).toThrow('no row matches "list"');
});

test("a scenario's rows are matched by name, also if one server lacks some", () => {
  const subject = [3, 1, 2].map((value) => ({ row: "peak", value }));
  const rows = medians([[{ row: "limited", value: 7 }, ...subject], [{ row: "peak", value: 4 }]]);
  expect(totalsTable(["a", "b"], rows).split("\n").slice(2)).toEqual([
    "| limited | 7 |  |  |",
    "| peak | 2 | 4 | 0.50× |",
  ]);
});

test("one round beyond a limit fails a scenario", () => {
  const rounds = [0, 1, 0].map((value) => ({ row: "elections", value, limit: 0 }));
  expect(violations([...rounds, { row: "puts", value: 9 }])).toEqual([
    "elections: 1, but at most 0 is allowed",
  ]);
});

test.each([
  ["--update-docs --only put", "--update-docs excludes --only"],
  ["faults --update-docs --seconds 2", "--update-docs excludes --seconds"],
  ["fault", 'there is no part "fault"'],
  ["--list --keys 150", "--keys must be a positive multiple of 100"],
])("the arguments %s are rejected", (words, message) => {
  expect(() => readOptions(words.split(" "), new AbortController().signal)).toThrow(message);
});
