// SPDX-License-Identifier: Apache-2.0
//
// Metrics of rare events, and names that only etcd uses: dashboards expect them.

import type { Clock } from "../../../base/contracts/clock.ts";
import type { DatabaseStream, MembersOutcome } from "../../grpc/index.ts";
import type { SnapshotDependencies } from "../../replica/index.ts";
import type { Counter, Histogram, MetricRegistry } from "../../telemetry/index.ts";

/** Versions that clients may name before further ones are counted as `other`. */
const CLIENT_VERSIONS_MAX = 100;
const UNKNOWN = "unknown";
const VERSION = /^\d+(?:\.\d+){1,2}$/;

/** Metrics of components that only etcd has; they stay 0. */
export function unusedMetrics(registry: MetricRegistry): void {
  for (const name of [
    "etcd_debugging_disk_backend_commit_rebalance_duration_seconds",
    "etcd_debugging_disk_backend_commit_spill_duration_seconds",
    "etcd_debugging_mvcc_index_compaction_pause_duration_milliseconds",
    "etcd_debugging_snap_save_marshalling_duration_seconds",
    "etcd_snap_db_fsync_duration_seconds",
  ] as const) {
    registry.histogram(name);
  }
  for (const name of [
    "etcd_debugging_store_expires_total",
    "etcd_debugging_store_watch_requests_total",
    "etcd_grpc_proxy_events_coalescing_total",
  ] as const) {
    registry.counter(name);
  }
  for (const name of [
    "etcd_debugging_store_watchers",
    "etcd_grpc_proxy_cache_hits_total",
    "etcd_grpc_proxy_cache_keys_total",
    "etcd_grpc_proxy_cache_misses_total",
    "etcd_grpc_proxy_watchers_coalescing_total",
    "etcd_mvcc_db_open_read_transactions",
    "etcd_server_snapshot_apply_in_progress_total",
  ] as const) {
    registry.gauge(name);
  }
}

/** Counts calls by the version that their client names. */
export function clientRequests(
  registry: MetricRegistry,
): (type: "unary" | "stream", version: string | undefined) => void {
  const family = registry.labeledCounter("etcd_server_client_requests_total");
  const counters = { unary: new Map<string, Counter>(), stream: new Map<string, Counter>() };
  return (type, version = UNKNOWN) => {
    const known = counters[type];
    let counter = known.get(version);
    if (counter === undefined) {
      const hasRoom = known.size < CLIENT_VERSIONS_MAX;
      const isVersion = version === UNKNOWN || (hasRoom && VERSION.test(version));
      counter = family.child(type, isVersion ? version : "other");
      if (isVersion) known.set(version, counter);
    }
    counter.inc();
  };
}

/** Measures calls of gRPC by their paths; each shows from the start, as in etcd. */
export function callTimes(
  registry: MetricRegistry,
  types: ReadonlyMap<string, string>,
): (path: string, tookMs: number) => void {
  const family = registry.labeledHistogram("grpc_server_handling_seconds");
  const histogramOf = (path: string): Histogram => {
    const slash = path.lastIndexOf("/");
    return family.child(types.get(path) ?? "unary", path.slice(1, slash), path.slice(slash + 1));
  };
  // Elections and locks come with their first call.
  const shown = [...types.keys()].filter((path) => !path.startsWith("/v3"));
  const histograms = new Map(shown.map((path) => [path, histogramOf(path)]));
  return (path, tookMs) => {
    let histogram = histograms.get(path);
    if (histogram === undefined) {
      histogram = histogramOf(path);
      histograms.set(path, histogram);
    }
    histogram.observe(tookMs / 1000);
  };
}

/** Counts how promotions end that this member decides about. */
export function promotions(registry: MetricRegistry): (outcome: MembersOutcome) => void {
  const successes = registry.counter("etcd_server_learner_promote_successes");
  const failures = registry.labeledCounter("etcd_server_learner_promote_failures");
  return (outcome) => {
    if (outcome.kind === "members") successes.inc();
    else failures.child(outcome.error.message).inc();
  };
}

/** Metrics of leases. */
export function leaseMetrics(registry: MetricRegistry): {
  granted(ttlSeconds: number): void;
  expired(): void;
} {
  const ttl = registry.histogram("etcd_debugging_lease_ttl_total");
  const expired = registry.counter("etcd_debugging_server_lease_expired_total");
  return { granted: (ttlSeconds) => ttl.observe(ttlSeconds), expired: () => expired.inc() };
}

type SnapshotFiles = Pick<SnapshotDependencies, "membership" | "saveFile" | "release">;

/** Measures how long the file of a snapshot takes. */
export function timedFiles(
  registry: MetricRegistry,
  clock: Clock,
  files: SnapshotFiles,
): SnapshotFiles {
  const total = registry.histogram("etcd_debugging_snap_save_total_duration_seconds");
  const fsync = registry.histogram("etcd_snap_fsync_duration_seconds");
  return {
    ...files,
    saveFile: async (place) => {
      const beganMs = clock.monotonicMs();
      await files.saveFile(place);
      // Writing and syncing, which etcd measures together, is all of the work.
      for (const each of [total, fsync]) each.observe((clock.monotonicMs() - beganMs) / 1000);
    },
  };
}

/** Measures how long an export of the store takes. */
export function timedExports<Given extends unknown[], Stream extends DatabaseStream>(
  registry: MetricRegistry,
  clock: Clock,
  open: (...given: Given) => Promise<Stream>,
): (...given: Given) => Promise<Stream> {
  const duration = registry.histogram("etcd_disk_backend_snapshot_duration_seconds");
  return async (...given) => {
    const beganMs = clock.monotonicMs();
    const stream = await open(...given);
    const close = stream.close.bind(stream);
    let isOpen = true;
    return {
      ...stream,
      close: () => {
        if (isOpen) duration.observe((clock.monotonicMs() - beganMs) / 1000);
        isOpen = false;
        return close();
      },
    };
  };
}
