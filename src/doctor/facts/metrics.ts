// SPDX-License-Identifier: Apache-2.0

import { numberIn, seriesOf, valueIn } from "../../base/prometheus-text.ts";
import type { MetricFacts } from "../diagnosis/index.ts";

/** Upper bounds in seconds with the number of observations up to them, ascending. */
export type Buckets = readonly (readonly [bound: number, count: number])[];

/** A member's metrics: the facts for a diagnosis, and what only `top` shows. */
export interface Metrics extends MetricFacts {
  /** Whose they are. Behind a load balancer, that need not be who responds to other requests. */
  readonly memberId: bigint | undefined;
  readonly writes: number | undefined;
  readonly reads: number | undefined;
  readonly quotaBytes: number | undefined;
  /** The member's anonymous memory by owner, largest first; empty if it does not report that. */
  readonly memory: readonly (readonly [owner: string, bytes: number])[];
  /** The size of an etcdx member's store file, of which its status reports only a part. */
  readonly fileBytes: number | undefined;
  readonly puts: Buckets;
  readonly diskSyncs: Buckets;
  /** The bytes received since its start, by the ID of the sending member. */
  readonly receivedBytes: ReadonlyMap<string, number>;
  /** Totals of which only the difference between two readings is used. */
  readonly totals: Readonly<Record<"walSyncs" | "walSyncMs" | "usedBytes", number | undefined>>;
}

const PUTS = 'etcd_server_request_duration_seconds_bucket{success="true",type="Put",';
const SYNCS = "etcd_disk_wal_fsync_duration_seconds";
const WRITES = "etcd_disk_wal_write_duration_seconds";
/** As long as the alert lasts. */
const CORRUPTION_SHOWN_MS = 86_400_000;

/** Parses Prometheus' text format. */
export function parseMetrics(text: string, nowMs = Date.now()): Metrics {
  const lines = text.split("\n").filter((line) => /^(etcdx?_|process_start)/.test(line));
  const value = (name: string) => valueIn(lines, name);
  const puts = value("etcd_mvcc_put_total");
  const series = (name: string) => seriesOf(lines, name);
  const id = series("etcd_server_id")[0]?.label("server_id") ?? "";
  const peers = series("etcd_network_active_peers");
  const isEtcdx = /^etcdx_/m.test(text);
  const diskSyncs = bucketsOf(lines, `${SYNCS}_bucket{`);
  return {
    totals: {
      walSyncs: value(`${SYNCS}_count`),
      // A disk can delay the write as well as the sync.
      walSyncMs: inMs((value(`${SYNCS}_sum`) ?? 0) + (value(`${WRITES}_sum`) ?? 0)),
      usedBytes: value(`etcd_mvcc_db_total_size_in_${isEtcdx ? "use_in_" : ""}bytes`),
    },
    memberId: /^[0-9a-f]+$/.test(id) ? BigInt(`0x${id}`) : undefined,
    clockAheadMs: undefined,
    leaderChanges: value("etcd_server_leader_changes_seen_total"),
    compactedMs: inMs(value("etcd_debugging_mvcc_db_compaction_last")) || undefined,
    release: series("etcdx_build_info")[0]?.label("version"),
    startedMs: inMs(value("process_start_time_seconds")),
    stallMs: inMs(value("etcdx_stall_seconds")),
    redirectReason: series("etcdx_redirecting_clients")
      .find((each) => each.value === 1)
      ?.label("reason"),
    compactionBacklogRows: value("etcdx_compaction_backlog_rows"),
    compactRevision: value("etcd_debugging_mvcc_compact_revision"),
    reserveBytes: value("etcdx_quota_reserve_bytes"),
    backupIntervalMs: inMs(value("etcdx_backup_interval_seconds")),
    isTimelineAmbiguous: value("etcdx_backup_timeline_ambiguous") === 1,
    bucketLagMs: inMs(value("etcdx_bucket_lag_seconds")),
    bucketIntervalMs: inMs(value("etcdx_bucket_interval_seconds")),
    scrubOverdueMs: inMs(value("etcdx_scrub_overdue_seconds")),
    observer: observerIn(lines),
    ...listsIn(lines),
    ...storeIn(lines),
    walSyncs: diskSyncs
      .map(([bound, count], at) => ({
        ms: bound * 1000,
        count: count - (diskSyncs[at - 1]?.[1] ?? 0),
      }))
      .filter(({ ms }) => Number.isFinite(ms)),
    writes: puts === undefined ? undefined : puts + (value("etcd_mvcc_delete_total") ?? 0),
    reads: value("etcd_mvcc_range_total"),
    ...resourcesIn(lines),
    memory: series("etcdx_memory_owned_bytes")
      .map((each) => [each.label("owner"), each.value] as const)
      .sort(([, one], [, other]) => other - one),
    lastBackupMs: inMs(value("etcdx_last_backup_seconds")) || undefined,
    isBackupFailing: value("etcdx_backup_failing") === 1,
    isArchiveFailing: value("etcdx_archive_failing") === 1,
    isUnprotected: value("etcdx_archive_unprotected") === 1,
    corruptFile: series("etcdx_corruption_detected_seconds")
      .find((each) => nowMs - each.value * 1000 < CORRUPTION_SHOWN_MS)
      ?.label("file"),
    rejoinedMs: inMs(value("etcdx_last_rejoin_seconds")) || undefined,
    isEtcdx,
    quotaBytes: value("etcd_server_quota_backend_bytes"),
    puts: bucketsOf(lines, PUTS),
    diskSyncs,
    peers:
      peers.length === 0
        ? undefined
        : peers.filter((each) => each.value > 0).map(({ label }) => label("Remote")),
  };
}

const inMs = (seconds: number | undefined): number | undefined => seconds && seconds * 1000;

function observerIn(lines: readonly string[]): MetricFacts["observer"] {
  const value = (name: string) => valueIn(lines, `etcdx_observer_${name}`);
  const labels = (name: string, label: string): string[] =>
    seriesOf(lines, `etcdx_observer_${name}`).flatMap((one) => (one.value ? one.label(label) : []));
  const count = (result: string): number => value(`comparisons_total{result="${result}"}`) ?? 0;
  const peak = (resource: string): number => value(`peak_bytes{resource="${resource}"}`) ?? 0;
  const lagMs = inMs(value("lag_seconds"));
  if (lagMs === undefined) return undefined;
  return {
    lagMs,
    restorableMs: inMs(value("restorable_seconds")),
    comparisons: {
      equal: count("equal"),
      different: count("different"),
      notMade: count("not_made"),
    },
    equalMs: inMs(value("equal_seconds")) ?? 0,
    equalRevisions: value("equal_revisions") ?? 0,
    lastEqualRevision: value("last_equal_revision"),
    lastEqualMs: inMs(value("last_equal_seconds")),
    v2WriteMs: inMs(value("last_v2_write_seconds")),
    oddVoters: labels("odd_voter", "member"),
    problems: labels("problem", "kind"),
    peakBytes: { memory: peak("memory"), disk: peak("disk") },
  };
}

function storeIn(lines: readonly string[]) {
  const fileBytes = valueIn(lines, "etcdx_store_file_bytes");
  const sizeBytes = valueIn(lines, "etcd_mvcc_db_total_size_in_bytes");
  const usedBytes = valueIn(lines, "etcd_mvcc_db_total_size_in_use_in_bytes");
  const pagesBytes = fileBytes && sizeBytes && usedBytes && fileBytes - sizeBytes + usedBytes;
  const isCopying =
    valueIn(lines, "etcd_disk_defrag_inflight") === 1 ||
    seriesOf(lines, "etcd_network_snapshot_receive_inflights_total").some(({ value }) => value > 0);
  const shortages = seriesOf(lines, "etcdx_disk_shortage");
  const kind = shortages.find(({ value }) => value === 1)?.label("kind") ?? "none";
  return { fileBytes, pagesBytes, isCopying, shortage: shortages.length > 0 ? kind : undefined };
}

function resourcesIn(lines: readonly string[]) {
  const spaceOf = (name: string) => {
    const [usedBytes, limitBytes] = ["used", "limit"].map((part) =>
      valueIn(lines, `${name}_${part}_bytes`),
    );
    return usedBytes === undefined || !limitBytes ? undefined : { usedBytes, limitBytes };
  };
  const [longest, p99 = 0] = ["1", "0.99"].map((quantile) =>
    inMs(valueIn(lines, `etcdx_event_loop_delay_seconds{quantile="${quantile}"}`)),
  );
  const advisedThreads = valueIn(lines, "etcdx_advised_client_threads");
  const ratio = valueIn(lines, "etcdx_main_thread_busy_ratio") ?? 0;
  const auditFailing = valueIn(lines, "etcdx_audit_failing");
  return {
    disk: spaceOf("etcdx_disk"),
    anonymousMemory: spaceOf("etcdx_memory"),
    blockedMs: longest === undefined ? undefined : { longest, p99 },
    busyThread: advisedThreads ? { ratio, advisedThreads } : undefined,
    isAuditFailing: auditFailing === undefined ? undefined : auditFailing === 1,
  };
}

function listsIn(lines: readonly string[]) {
  const series = (name: string) => seriesOf(lines, name);
  const limits = new Map(
    series("etcdx_prefix_quota_bytes").map((each) => [each.label("prefix"), each.value]),
  );
  return {
    prefixes: series("etcdx_prefix_used_bytes").flatMap(({ label, value: usedBytes }) => {
      const limitBytes = limits.get(label("prefix"));
      return limitBytes === undefined ? [] : { prefix: label("prefix"), usedBytes, limitBytes };
    }),
    snapshotReceivers: series("etcd_network_snapshot_send_inflights_total").flatMap((each) =>
      each.value > 0 ? each.label("To") : [],
    ),
    receivedBytes: new Map(
      series("etcd_network_peer_received_bytes_total")
        .map((each) => [each.label("From"), each.value] as const)
        // etcd counts the heartbeats of all its streams under this ID.
        .filter(([id]) => id !== "0"),
    ),
    gaps: series("etcdx_archive_gap_seconds").map((each) => ({
      revisions: each.label("revisions"),
      unixMs: each.value * 1000,
    })),
    certificates: series("etcdx_certificate_not_after_seconds").map((each) => ({
      port: each.label("port"),
      notAfterMs: each.value * 1000,
    })),
    settings: series("etcdx_setting_info").map(({ label }) => ({
      name: label("name"),
      value: label("value"),
    })),
  };
}

function bucketsOf(lines: readonly string[], start: string): Buckets {
  return lines.flatMap((line) => {
    const bound = line.startsWith(start) ? /le="([^"]+)"/.exec(line)?.[1] : undefined;
    if (bound === undefined) return [];
    return [[bound === "+Inf" ? Number.POSITIVE_INFINITY : Number(bound), numberIn(line)] as const];
  });
}

/** The increase of a counter; its whole value after a restart. */
export function growth(now: number | undefined, before: number | undefined): number | undefined {
  if (now === undefined || before === undefined) return undefined;
  return now >= before ? now - before : now;
}

const SLOWEST = 0.01;

/**
 * The bound in milliseconds for the 99th percentile of the observations between two readings; 0 if
 * there were none.
 */
export function slowestWithin(now: Buckets, before: Buckets): number | undefined {
  if (now.length === 0 || before.length === 0) return undefined;
  const isRestarted = (now.at(-1)?.[1] ?? 0) < (before.at(-1)?.[1] ?? 0);
  const earlier = new Map(isRestarted ? [] : before);
  const counts = now.map(([bound, count]) => [bound, count - (earlier.get(bound) ?? 0)] as const);
  const all = counts.at(-1)?.[1] ?? 0;
  if (all === 0) return 0;
  const bound = counts.find(([, count]) => count >= all * (1 - SLOWEST))?.[0] ?? 0;
  const largest = counts.findLast(([candidate]) => Number.isFinite(candidate))?.[0] ?? 0;
  return Math.min(bound, largest) * 1000;
}
