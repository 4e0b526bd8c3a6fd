// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { growth, parseMetrics, slowestWithin } from "./metrics.ts";

const name = "etcd_disk_wal_fsync_duration_seconds_bucket";
const buckets = (...counts: readonly number[]) =>
  parseMetrics(
    ["0.001", "0.002", "+Inf"].map((le, at) => `${name}{le="${le}"} ${counts[at]}\n`).join(""),
  ).diskSyncs;

test("the slowest percent is that of the time between two readings", () => {
  expect(slowestWithin(buckets(100, 100, 100), buckets(0, 0, 0))).toBe(1);
  expect(slowestWithin(buckets(198, 200, 200), buckets(100, 100, 100))).toBe(2);
  expect(slowestWithin(buckets(199, 200, 200), buckets(100, 100, 100))).toBe(1);
  // Observations above the last bound are reported as that bound.
  expect(slowestWithin(buckets(0, 0, 10), buckets(0, 0, 0))).toBe(2);
});

test("no observation is 0, no metric is not known, and a restart begins anew", () => {
  expect(slowestWithin(buckets(5, 5, 5), buckets(5, 5, 5))).toBe(0);
  expect(slowestWithin([], [])).toBeUndefined();
  expect(slowestWithin(buckets(0, 3, 3), buckets(9, 9, 9))).toBe(2);
  expect(growth(7, 5)).toBe(2);
  expect(growth(3, 5)).toBe(3);
  expect(growth(undefined, 5)).toBeUndefined();
});

test("etcd 3.4 tells writes and reads, and no duration of a put", () => {
  const text = "etcd_mvcc_put_total 5\netcd_mvcc_delete_total 2\netcd_mvcc_range_total 1e+06\n";
  expect(parseMetrics(`# HELP x\n${text}go_threads 3\n`)).toMatchObject({
    writes: 7,
    reads: 1_000_000,
    quotaBytes: undefined,
    puts: [],
    peers: undefined,
  });
});

test("the owners of memory are sorted by size", () => {
  const owned = (owner: string, bytes: string) =>
    `etcdx_memory_owned_bytes{owner="${owner}"} ${bytes}\n`;
  expect(parseMetrics(owned("heap", "5") + owned("raft_log", "1e+06")).memory).toEqual([
    ["raft_log", 1_000_000],
    ["heap", 5],
  ]);
});
