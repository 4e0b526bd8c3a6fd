// SPDX-License-Identifier: Apache-2.0

import type { Space } from "../../base/space.ts";
import type { MetricFacts } from "../../core/diagnosis/index.ts";
import { escapeForTerminal } from "../text.ts";

/** Upper bounds in seconds with the number of observations up to them, ascending. */
export type Buckets = readonly (readonly [bound: number, count: number])[];

/** The metrics that `top` uses; undefined if the member lacks them. */
export interface Metrics {
  readonly writes: number | undefined;
  readonly reads: number | undefined;
  readonly quotaBytes: number | undefined;
  /** The used and usable space of the data directory's disk. */
  readonly disk: Space | undefined;
  /** The member's anonymous memory by owner, largest first; empty if it does not report that. */
  readonly memory?: readonly (readonly [owner: string, bytes: number])[];
  /** When the last backup was begun that the member knows of; undefined for none. */
  readonly lastBackupMs: number | undefined;
  /** Whether the member fails to save or upload backups. */
  readonly isBackupFailing?: boolean;
  /** Whether its WAL, store or apply makes no progress. */
  readonly isStalled?: boolean;
  /** The file in which it has found corruption during the last day. */
  readonly corruptFile?: string | undefined;
  /** The size of an etcdx member's store file, of which its status reports only a part. */
  readonly fileBytes?: number | undefined;
  /** Whether the member is one of etcdx. */
  readonly isEtcdx: boolean;
  /** How far the member's clock is ahead of ours; undefined if its answer took too long to tell. */
  readonly clockAheadMs?: number;
  readonly puts: Buckets;
  readonly diskSyncs: Buckets;
  /** IDs of the connected members; undefined if it reports none. */
  readonly peers: ReadonlySet<bigint> | undefined;
  /** Totals of which only the difference between two readings is used. */
  readonly totals: Readonly<Record<"walSyncs" | "walSyncMs" | "usedBytes", number | undefined>>;
  /** What only a diagnosis uses. */
  readonly facts: Omit<MetricFacts, Exclude<keyof Metrics, "facts" | "totals">>;
}

const PUTS = 'etcd_server_request_duration_seconds_bucket{success="true",type="Put",';
const SYNCS = "etcd_disk_wal_fsync_duration_seconds";
const WRITES = "etcd_disk_wal_write_duration_seconds";
const CORRUPTION = /^etcdx_corruption_detected_seconds\{.*\bfile="((?:[^"\\]|\\.)*)"/;
/** As long as the alert lasts. */
const CORRUPTION_SHOWN_MS = 86_400_000;
const MEMORY = /^etcdx_memory_owned_bytes\{owner="(\w+)"/;
const PEER = /^etcd_network_active_peers\{.*Remote="([0-9a-f]+)"/;

/** Parses Prometheus' text format. */
export function parseMetrics(text: string, nowMs = Date.now()): Metrics {
  const lines = text.split("\n").filter((line) => /^(etcdx?_|process_start)/.test(line));
  const value = (name: string): number | undefined => {
    const line = lines.find((candidate) => candidate.startsWith(`${name} `));
    return line !== undefined && Number.isFinite(numberIn(line)) ? numberIn(line) : undefined;
  };
  const [usedBytes, limitBytes] = [value("etcdx_disk_used_bytes"), value("etcdx_disk_limit_bytes")];
  const puts = value("etcd_mvcc_put_total");
  const peers = lines.flatMap((line) => {
    const id = PEER.exec(line)?.[1];
    return id === undefined ? [] : [{ id: BigInt(`0x${id}`), isActive: numberIn(line) > 0 }];
  });
  const isEtcdx = /^etcdx_/m.test(text);
  const diskSyncs = bucketsOf(lines, `${SYNCS}_bucket{`);
  return {
    totals: {
      walSyncs: value(`${SYNCS}_count`),
      // A disk can delay the write as well as the sync.
      walSyncMs: inMs((value(`${SYNCS}_sum`) ?? 0) + (value(`${WRITES}_sum`) ?? 0)),
      usedBytes: value(`etcd_mvcc_db_total_size_in_${isEtcdx ? "use_in_" : ""}bytes`),
    },
    facts: factsIn(lines, value, diskSyncs),
    writes: puts === undefined ? undefined : puts + (value("etcd_mvcc_delete_total") ?? 0),
    reads: value("etcd_mvcc_range_total"),
    disk: usedBytes === undefined || !limitBytes ? undefined : { usedBytes, limitBytes },
    memory: memoryIn(lines),
    lastBackupMs: (value("etcdx_last_backup_seconds") ?? 0) * 1000 || undefined,
    isBackupFailing: value("etcdx_backup_failing") === 1,
    isStalled: (value("etcdx_stall_seconds") ?? 0) > 0,
    corruptFile: corruptFileIn(lines, nowMs),
    isEtcdx,
    fileBytes: value("etcdx_store_file_bytes"),
    quotaBytes: value("etcd_server_quota_backend_bytes"),
    puts: bucketsOf(lines, PUTS),
    diskSyncs,
    peers:
      peers.length === 0
        ? undefined
        : new Set(peers.filter(({ isActive }) => isActive).map(({ id }) => id)),
  };
}

const inMs = (seconds: number | undefined): number | undefined => seconds && seconds * 1000;

/** The series of a metric: the value of each, and a function for its labels. */
function seriesOf(lines: readonly string[], name: string) {
  return lines
    .filter((line) => line.startsWith(`${name}{`) && Number.isFinite(numberIn(line)))
    .map((line) => {
      const labels = new Map(
        Array.from(line.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g), ([, key, text = ""]) => [
          key,
          text,
        ]),
      );
      const label = (key: string): string =>
        escapeForTerminal(labels.get(key)?.replace(/\\(.)/g, "$1") ?? "");
      return { label, value: numberIn(line) };
    });
}

function factsIn(
  lines: readonly string[],
  value: (name: string) => number | undefined,
  syncs: Buckets,
): Metrics["facts"] {
  const series = (name: string) => seriesOf(lines, name);
  const limits = new Map(
    series("etcdx_prefix_quota_bytes").map((each) => [each.label("prefix"), each.value]),
  );
  return {
    release: series("etcdx_build_info")[0]?.label("version"),
    startedMs: inMs(value("process_start_time_seconds")),
    stallMs: inMs(value("etcdx_stall_seconds")),
    compactRevision: value("etcd_debugging_mvcc_compact_revision"),
    reserveBytes: value("etcdx_quota_reserve_bytes"),
    prefixes: series("etcdx_prefix_used_bytes").flatMap(({ label, value: usedBytes }) => {
      const limitBytes = limits.get(label("prefix"));
      return limitBytes === undefined ? [] : { prefix: label("prefix"), usedBytes, limitBytes };
    }),
    backupIntervalMs: inMs(value("etcdx_backup_interval_seconds")),
    isTimelineAmbiguous: value("etcdx_backup_timeline_ambiguous") === 1,
    bucketLagMs: inMs(value("etcdx_bucket_lag_seconds")),
    bucketIntervalMs: inMs(value("etcdx_bucket_interval_seconds")),
    scrubOverdueMs: inMs(value("etcdx_scrub_overdue_seconds")),
    certificates: series("etcdx_certificate_not_after_seconds").map((each) => ({
      port: each.label("port"),
      notAfterMs: each.value * 1000,
    })),
    settings: series("etcdx_setting_info").map(({ label }) => ({
      name: label("name"),
      value: label("value"),
    })),
    walSyncs: syncs
      .map(([bound, count], at) => ({ ms: bound * 1000, count: count - (syncs[at - 1]?.[1] ?? 0) }))
      .filter(({ ms }) => Number.isFinite(ms)),
  };
}

function memoryIn(lines: readonly string[]): (readonly [string, number])[] {
  const owned = lines.flatMap((line) => {
    const owner = MEMORY.exec(line)?.[1];
    return owner === undefined ? [] : [[owner, numberIn(line)] as const];
  });
  return owned.sort(([, a], [, b]) => b - a);
}

function corruptFileIn(lines: readonly string[], nowMs: number): string | undefined {
  for (const line of lines) {
    const file = CORRUPTION.exec(line)?.[1]?.replace(/\\(.)/g, "$1");
    if (file !== undefined && nowMs - numberIn(line) * 1000 < CORRUPTION_SHOWN_MS) return file;
  }
  return undefined;
}

function numberIn(line: string): number {
  return Number(line.slice(line.lastIndexOf(" ") + 1));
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
