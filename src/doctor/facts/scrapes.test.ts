// SPDX-License-Identifier: Apache-2.0
//
// A misspelt name would only make a check `skipped`. `testing/` has the `/metrics` of one of two real
// members after five puts, a delete and a compaction, without comments, `go_*` and `grpc_*`. etcdx ran
// with TLS, backups to a bucket, quotas and an audit log.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parseMetrics } from "./metrics.ts";

const scrapeOf = (server: string): string =>
  readFileSync(join(import.meta.dirname, "testing", `${server}.prom`), "utf8");

/** The clock comes from a header, and these voters have found no corruption and redirect no clients. */
const NOT_RECORDED = [
  "rejoinedMs",
  "snapshotReceivers",
  "gaps",
  "busyThread",
  "clockAheadMs",
  "corruptFile",
  "observer",
  "redirectReason",
];
const ONLY_ETCDX =
  `anonymousMemory backupIntervalMs blockedMs bucketIntervalMs bucketLagMs certificates
  compactionBacklogRows disk fileBytes isAuditFailing lastBackupMs memory pagesBytes prefixes release reserveBytes
  scrubOverdueMs settings shortage stallMs`.split(/\s+/);

test.each([
  [
    "etcd-3.5",
    [...ONLY_ETCDX, "puts"],
    { walSyncs: 14, walSyncMs: expect.closeTo(99.23), usedBytes: 20_480 },
  ],
  ["etcd-3.7", ONLY_ETCDX, { walSyncs: 15, walSyncMs: expect.closeTo(31.425), usedBytes: 20_480 }],
  ["etcdx", [], { walSyncs: 11, walSyncMs: expect.closeTo(114.907), usedBytes: 13_243 }],
])("a scrape of %s gives every field that this server has", (server, lacking, totals) => {
  const metrics = parseMetrics(scrapeOf(server));
  const absent = Object.entries(metrics).filter(
    ([, value]) => value === undefined || value.length === 0,
  );
  expect(absent.map(([name]) => name).sort()).toEqual([...NOT_RECORDED, ...lacking].sort());
  expect(metrics).toMatchObject({
    totals,
    isEtcdx: server === "etcdx",
    leaderChanges: 1,
    compactRevision: 4,
    writes: 6,
    quotaBytes: 2 ** 31,
    peers: [expect.stringMatching(/^[0-9a-f]+$/)],
  });
});

test("advised client threads are read with the load that is their reason", () => {
  const scrape = (threads: number) =>
    parseMetrics(`etcdx_advised_client_threads ${threads}\netcdx_main_thread_busy_ratio 0.75\n`);
  expect(scrape(2).busyThread).toEqual({ ratio: 0.75, advisedThreads: 2 });
  expect(scrape(0).busyThread).toBeUndefined();
});

test("the labels and units of etcdx's own metrics are read", () => {
  expect(parseMetrics(scrapeOf("etcdx"))).toMatchObject({
    release: "0.5.0",
    backupIntervalMs: 8000,
    bucketIntervalMs: 4000,
    pagesBytes: 86_016 - 54_203 + 13_243,
    blockedMs: { longest: expect.closeTo(127.34), p99: expect.closeTo(101.91) },
    prefixes: [{ prefix: "/a/", usedBytes: 281, limitBytes: 2 ** 30 }],
    certificates: ["client", "peer"].map((port) => ({ port, notAfterMs: 1_828_675_764_000 })),
    settings: expect.arrayContaining([{ name: "auto-compaction", value: "off" }]),
  });
});

test.each([
  ["etcdx_archive_failing", "isArchiveFailing"],
  ["etcdx_audit_failing", "isAuditFailing"],
  ["etcdx_backup_failing", "isBackupFailing"],
  ["etcdx_backup_timeline_ambiguous", "isTimelineAmbiguous"],
  ["etcd_disk_defrag_inflight", "isCopying"],
] as const)("%s sets %s", (name, field) => {
  const texts = [scrapeOf("etcdx"), scrapeOf("etcdx").replace(`${name} 0`, `${name} 1`)];
  expect(texts.map((text) => parseMetrics(text)[field])).toEqual([false, true]);
});

test("a snapshot counts while it arrives, and corruption for a day", () => {
  const arriving = (count: number) =>
    parseMetrics(`etcd_network_snapshot_receive_inflights_total{From="a"} ${count}`).isCopying;
  expect([arriving(1), arriving(0)]).toEqual([true, false]);
  const fileAt = (nowMs: number) =>
    parseMetrics('etcdx_corruption_detected_seconds{file="db",member="a"} 1', nowMs).corruptFile;
  expect([fileAt(86_400_999), fileAt(86_401_000)]).toEqual(["db", undefined]);
});

test.each(["store", "disk", "none"])("the disk guard's decision %s is read", (kind) => {
  const scrape = scrapeOf("etcdx").replace(
    `shortage{kind="${kind}"} 0`,
    `shortage{kind="${kind}"} 1`,
  );
  expect(parseMetrics(scrape).shortage).toBe(kind);
});
