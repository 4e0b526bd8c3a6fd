// SPDX-License-Identifier: Apache-2.0

import type { CompactionObserver, DiskObserver } from "../../replica/index.ts";
import type { MetricRegistry } from "../../telemetry/index.ts";

/** Histograms of the work on log and store. */
export function diskMetrics(registry: MetricRegistry): DiskObserver {
  const fsync = registry.histogram("etcd_disk_wal_fsync_duration_seconds");
  const commit = registry.histogram("etcd_disk_backend_commit_duration_seconds");
  const storeWrite = registry.histogram(
    "etcd_debugging_disk_backend_commit_write_duration_seconds",
  );
  const write = registry.histogram("etcd_disk_wal_write_duration_seconds");
  const written = registry.gauge("etcd_disk_wal_write_bytes_total");
  return {
    compaction: compactionMetrics(registry),
    wrote: (bytes, durationMs) => {
      written.value += bytes;
      write.observe(durationMs / 1000);
    },
    synced: (durationMs) => fsync.observe(durationMs / 1000),
    committed: (durationMs) => {
      commit.observe(durationMs / 1000);
      // The whole commit is one write.
      storeWrite.observe(durationMs / 1000);
    },
  };
}

function compactionMetrics(registry: MetricRegistry): CompactionObserver {
  const pause = registry.histogram("etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds");
  const total = registry.histogram("etcd_debugging_mvcc_db_compaction_total_duration_milliseconds");
  const last = registry.gauge("etcd_debugging_mvcc_db_compaction_last");
  return {
    sliced: (durationMs) => pause.observe(durationMs),
    finished: (durationMs, unixMs) => {
      total.observe(durationMs);
      last.set(Math.floor(unixMs / 1000));
    },
  };
}
