// SPDX-License-Identifier: Apache-2.0
// @module-tag monitoring
//
// The thresholds and labels of the rules, on invented series; incidents.test.ts has the real ones.
// With `promtool test rules`, each case lasts 30 minutes, and names all the alerts that then fire.

import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { stringify } from "yaml";
import { secondCopyBytes } from "../../../src/base/space.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { hasHelm, render } from "../helm/helm.ts";
import { hasPrometheus, ROOT, RULES_FILE, rules } from "./rules.ts";

/** By metric, with further labels after a space. A list has the values of the members a, b and c. */
type Series = Readonly<Record<string, string | number | readonly (number | "_")[]>>;

const FSYNC = "etcd_disk_wal_fsync_duration_seconds_bucket";
const CHART_ALERT = "EtcdTargetsMissing";
const DAY = 86_400;
const NOW = 1800;

/** Just below every threshold. */
const HEALTHY: Series = {
  up: [1, 1, 1],
  etcd_server_has_leader: [1, 1, 1],
  ...Object.fromEntries([1, 2, 3].map((id) => [`etcd_network_known_peers Remote="${id}"`, 1])),
  etcd_server_leader_changes_seen_total: "1x20 2 3 4x8",
  [`${FSYNC} le="0.064"`]: "0+995x30",
  [`${FSYNC} le="0.256"`]: "0+1000x30",
  [`${FSYNC} le="+Inf"`]: "0+1000x30",
  etcdx_log_write_seconds: 4,
  etcdx_stall_seconds: 4,
  etcdx_wal_backlog_bytes: 8e6,
  etcdx_wal_backlog_limit_bytes: 64e6,
  'etcdx_event_loop_delay_seconds quantile="1"': 0.4,
  etcd_mvcc_db_total_size_in_use_in_bytes: 79,
  etcd_server_quota_backend_bytes: 100,
  etcd_mvcc_db_total_size_in_bytes: 200,
  etcdx_store_file_bound_bytes: 200,
  etcdx_store_file_bytes: 221,
  etcdx_disk_used_bytes: 790,
  etcdx_disk_limit_bytes: 1000,
  'etcdx_prefix_used_bytes prefix="/a/"': 79,
  'etcdx_prefix_quota_bytes prefix="/a/"': 100,
  'etcdx_quota_exceeded_requests_total action="logged"': "0+1x30",
  etcdx_memory_used_bytes: 89,
  etcdx_memory_limit_bytes: 100,
  'etcdx_certificate_not_after_seconds port="peer"': NOW + 15 * DAY,
  process_start_time_seconds: 0,
  etcdx_backup_interval_seconds: 300,
  etcdx_last_backup_seconds: "0+60x30",
  etcdx_backup_failing: 0,
  etcdx_backup_timeline_ambiguous: 0,
  etcdx_archive_failing: 0,
  etcdx_bucket_interval_seconds: 10,
  etcdx_bucket_lag_seconds: 80,
  etcdx_audit_failing: 0,
  etcdx_audit_dropped_records_total: 5,
  etcdx_audit_rejected_requests_total: 5,
};

/** The file of `HEALTHY` without its free pages. */
const PAGES_BYTES = 100;

function withFreeDisk(bytes: number): Series {
  return { etcdx_disk_used_bytes: 300, etcdx_disk_limit_bytes: 300 + bytes };
}

const cases: readonly [name: string, change: Series, ...alerts: string[]][] = [
  ["healthy", {}],
  ["one down", { up: [1, 1, 0], etcd_server_has_leader: [1, 1, "_"] }, "EtcdMemberDown"],
  [
    "two down",
    { up: [1, 0, 0], etcd_server_has_leader: [0, "_", "_"] },
    "EtcdMemberDown",
    "EtcdQuorumLost",
  ],
  ["all down", { up: [0, 0, 0], etcd_server_has_leader: "_" }, "EtcdMemberDown", "EtcdQuorumLost"],
  ["one pod gone", { up: [1, 1, "_"], etcd_server_has_leader: [1, 1, "_"] }, "EtcdMemberMissing"],
  ["two pods gone", { up: 1, etcd_server_has_leader: 0 }, "EtcdMemberMissing", "EtcdQuorumLost"],
  ["one cut off", { etcd_server_has_leader: [0, 1, 1] }, "EtcdNoLeader"],
  ["an election", { etcd_server_has_leader: "1x29 0" }],
  ["elections", { etcd_server_leader_changes_seen_total: "1x20 2+1x9" }, "EtcdFrequentElections"],
  ["alarm", { 'etcd_debugging_server_alarms alarm_type="NOSPACE"': 1 }, "EtcdAlarm"],
  ["slow disk", { [`${FSYNC} le="0.064"`]: "0+900x30" }, "EtcdSlowFsync"],
  ["stalled store", { etcdx_stall_seconds: 6 }, "EtcdMemberStalled"],
  ["stalled disk", { etcdx_log_write_seconds: 6 }, "EtcdMemberStalled"],
  ["blocked thread", { etcdx_member_silent_seconds: 6 }, "EtcdMemberStalled"],
  ["WAL backlog", { etcdx_wal_backlog_bytes: 9e6 }, "EtcdWalBacklog"],
  ["WAL backlog near a small limit", { etcdx_wal_backlog_limit_bytes: 15e6 }, "EtcdWalBacklog"],
  ["brief WAL backlog", { etcdx_wal_backlog_bytes: "0x29 60000000" }],
  ["WAL backlog without early apply", { etcdx_wal_backlog_limit_bytes: 0 }],
  ["brief redirects", { 'etcdx_redirecting_clients reason="lagging"': "0x29 1" }],
  [
    "redirects whose reason changes",
    {
      'etcdx_redirecting_clients reason="lagging"': "1x29 0",
      'etcdx_redirecting_clients reason="unreachable"': "0x29 1",
    },
    "EtcdRedirectingClients",
  ],
  [
    "corruption",
    { 'etcdx_corruption_detected_seconds member="a"': NOW - 60 },
    "EtcdCorruptionDetected",
  ],
  ["a rejoin", { etcdx_last_rejoin_seconds: [NOW - 60, 0, 0] }, "EtcdMemberRejoined"],
  ["no rejoin", { etcdx_last_rejoin_seconds: 0 }],
  ["old corruption", { 'etcdx_corruption_detected_seconds member="a"': NOW - 2 * DAY }],
  ["corrupt store", { etcdx_store_corrupt: 1 }, "EtcdStoreCorrupt"],
  ["overdue scrub", { etcdx_scrub_overdue_seconds: 601 }, "EtcdScrubOverdue"],
  ["pauses", { 'etcdx_event_loop_delay_seconds quantile="1"': 0.6 }, "EtcdEventLoopDelay"],
  ["quota", { etcd_mvcc_db_total_size_in_use_in_bytes: 81 }, "EtcdQuotaNearlyFull"],
  ["no limits", { etcd_server_quota_backend_bytes: 0, etcdx_disk_limit_bytes: 0 }],
  ["file", { etcd_mvcc_db_total_size_in_bytes: 201 }, "EtcdStoreFileTooLarge"],
  ["disk", { etcdx_disk_used_bytes: 810 }, "EtcdDiskNearlyFull"],
  ["a copy just fits", withFreeDisk(secondCopyBytes(PAGES_BYTES))],
  ["no copy fits", withFreeDisk(secondCopyBytes(PAGES_BYTES) - 2), "EtcdNoSpaceForCopy"],
  ["prefix", { 'etcdx_prefix_used_bytes prefix="/a/"': 81 }, "EtcdPrefixQuotaNearlyFull"],
  [
    "rejections",
    { 'etcdx_quota_exceeded_requests_total action="rejected"': "0+1x30" },
    "EtcdQuotaRejectsWrites",
  ],
  ["memory", { etcdx_memory_used_bytes: 91 }, "EtcdMemoryNearlyFull"],
  [
    "certificate",
    { 'etcdx_certificate_not_after_seconds port="peer"': NOW + 13 * DAY },
    "EtcdCertificateExpiring",
  ],
  ["old backup", { etcdx_last_backup_seconds: 60 }, "EtcdBackupTooOld"],
  ["never a backup", { etcdx_last_backup_seconds: 0 }, "EtcdBackupTooOld"],
  ["no backup is due yet", { etcdx_last_backup_seconds: 0, process_start_time_seconds: 600 }],
  ["backups are off", { etcdx_last_backup_seconds: 0, etcdx_backup_interval_seconds: 0 }],
  ["failing backup", { etcdx_backup_failing: 1 }, "EtcdBackupFailing"],
  ["two timelines", { etcdx_backup_timeline_ambiguous: 1 }, "EtcdBackupTimelineAmbiguous"],
  ["failing archive", { etcdx_archive_failing: 1 }, "EtcdArchiveFailing"],
  ["unprotected writes", { etcdx_archive_unprotected: 1 }, "EtcdArchiveGap"],
  ["new gap", { 'etcdx_archive_gap_seconds revisions="3-9"': NOW - 600 }, "EtcdArchiveGap"],
  ["old gap", { 'etcdx_archive_gap_seconds revisions="3-9"': NOW - 3600 }],
  ["bucket that is behind", { etcdx_bucket_lag_seconds: 81 }, "EtcdBucketBehind"],
  ["failing audit log", { etcdx_audit_failing: 1 }, "EtcdAuditLogFailing"],
  ["audit drops", { etcdx_audit_dropped_records_total: "0x25 9x4" }, "EtcdAuditLogFailing"],
  [
    "observer without a leader",
    { etcdx_observer_lag_seconds: 31, etcd_server_has_leader: [0, 1, 1] },
    "EtcdObserverBehind",
  ],
  [
    "observer that is up to date",
    { etcdx_observer_lag_seconds: 30, etcdx_observer_restorable_seconds: NOW - 600 },
  ],
  ["observer without a backup", { etcdx_observer_restorable_seconds: 0 }, "EtcdObserverBehind"],
  ["backup command that lags", { etcdx_backup_lag_seconds: 31 }, "EtcdBackupBehind"],
  ["backup command without a backup", { etcdx_backup_restorable_seconds: 0 }, "EtcdBackupBehind"],
  [
    "backup command that is up to date",
    {
      etcdx_backup_lag_seconds: 30,
      etcdx_backup_restorable_seconds: NOW - 600,
      etcdx_backup_revision: 5,
    },
  ],
  ["backup command that has exited", { etcdx_backup_revision: "5x10 stale" }, "EtcdBackupStopped"],
  ["promoted observer", { 'etcdx_observer_problem kind="voter"': 1 }, "EtcdObserverProblem"],
  ["odd voter", { 'etcdx_observer_odd_voter member="b"': 1 }, "EtcdObserverVotersDiffer"],
  [
    "no comparisons",
    { 'etcdx_observer_comparisons_total result="not_made"': "0+1x30" },
    "EtcdObserverNotComparing",
  ],
  [
    "some comparisons",
    {
      'etcdx_observer_comparisons_total result="not_made"': "0+1x30",
      'etcdx_observer_comparisons_total result="equal"': "0x20 1x9",
    },
  ],
  ["audit rejects", { etcdx_audit_rejected_requests_total: "0x25 9x4" }, "EtcdAuditLogFailing"],
];

function inputOf(job: string, series: Series) {
  return Object.entries(series).flatMap(([key, given]) => {
    const [name, labels = ""] = key.split(" ");
    return [given].flat().map((value, at) => ({
      series: `${name}{job="${job}", instance="${"abc"[at]}", ${labels}}`,
      values: typeof value === "number" ? `${value}x30` : value,
    }));
  });
}

/** Checks that each case raises its alerts for `job`, and that `others` raise none. */
function testRules(rulesFile: string, job: string, all: typeof cases, others: Series): void {
  const tests = all.map(([name, change, ...alerts]) => ({
    name,
    interval: "1m",
    // A healthy second cluster must hide nothing.
    input_series: [
      ...inputOf(job, { ...HEALTHY, ...change }),
      ...inputOf("other/db-etcd", { ...HEALTHY, ...others }),
      ...inputOf("node", { up: 0 }),
    ],
    promql_expr_test: [
      {
        expr: 'group by (alertname, job) (ALERTS{alertstate="firing"})',
        eval_time: "30m",
        exp_samples: alerts.map((alert) => ({
          labels: `{alertname="${alert}", job="${job}"}`,
          value: 1,
        })),
      },
    ],
  }));
  const file = join(tempDir(), "tests.yml");
  writeFileSync(file, stringify({ rule_files: [rulesFile], tests }));
  for (const words of [
    ["check", "rules", rulesFile],
    ["test", "rules", file],
  ]) {
    const { status, stdout, stderr } = spawnSync("promtool", words, { encoding: "utf8" });
    expect(status, stdout + stderr).toBe(0);
  }
}

const canTest = orLeftOut(hasPrometheus(), "promtool is missing");

test.runIf(canTest)("each alert fires for its cause only", () => {
  testRules(RULES_FILE, "etcd", cases, {});
});

test.runIf(canTest && orLeftOut(hasHelm(), "helm is missing"))(
  "the chart's alerts fire for its release only, and when all targets are gone",
  async () => {
    const of = await render({ podMonitor: { enabled: true }, prometheusRule: { enabled: true } });
    const file = join(tempDir(), "rules.yml");
    writeFileSync(file, stringify(of("PrometheusRule")[0].spec));
    const gone = Object.fromEntries(Object.keys(HEALTHY).map((key) => [key, "_"]));
    const failing = { up: [0, 0, 0], etcd_server_has_leader: "_", etcdx_backup_failing: 1 };
    testRules(file, "ns/db-etcd", [...cases, ["all gone", gone, CHART_ALERT]], failing);
  },
);

test("each alert has a case, and a link to its section of the runbook", () => {
  const names = rules.map(({ alert }) => alert);
  expect(new Set(cases.flatMap(([, , ...alerts]) => alerts))).toEqual(new Set(names));
  const runbook = readFileSync(join(ROOT, "docs/alerts.md"), "utf8");
  expect(runbook.match(/(?<=^## ).*/gm)).toEqual([...names, CHART_ALERT]);
  for (const { alert, annotations } of rules) {
    expect(annotations["runbook_url"]).toBe(`docs/alerts.md#${alert.toLowerCase()}`);
  }
});
