// SPDX-License-Identifier: Apache-2.0
// Which metrics must have etcd's values, and why the others do not.

import type { Values } from "./metrics.ts";

type Exceptions = readonly (readonly [reason: string, names: RegExp])[];

/** Metrics that move on etcd and need not here. */
const NEED_NOT_MOVE: Exceptions = [
  ["steps of a commit of bbolt", /^etcd_debugging_disk_backend_commit_(rebalance|spill)_/],
  ["there is no index in memory", /^etcd_debugging_mvcc_index_compaction_pause_/],
  ["events wait in streams, which count bytes", /^etcd_debugging_mvcc_pending_events_/],
  ["a read holds no transaction", /^etcd_mvcc_db_open_read_transactions/],
  ["there is no v2 store", /^etcd_debugging_(store_|snap_save_marshalling_)/],
  ["a received snapshot is imported, not synced as a file", /^etcd_snap_db_fsync_/],
];

/** Metrics that move here too, but not by the same amount. */
const NOT_DETERMINED: Exceptions = [
  ["batches end by time", /_(backend_commit|backend_commit_write|wal_write|wal_fsync)_duration_/],
  ["a compaction has other slices, and ends at another time", /_db_compaction_(pause_|last)/],
  ["the store has another format", /^etcd_mvcc_db_total_size_/],
  [
    "heartbeats and probes are sent by time",
    /^etcd_network_peer_(sent_bytes|received_bytes|round_trip)_/,
  ],
  ["entries contain IDs that depend on the time", /^etcd_disk_wal_write_bytes_/],
  ["etcd reads a key to answer a compaction", /^etcd_mvcc_range_total .* a compaction$/],
  ["the shipped settings save backups", /^etcd_disk_backend_snapshot_duration_/],
  ["responses contain IDs and the store's size", /^etcd_network_client_grpc_sent_bytes_total/],
  ["the machine's load decides", /^etcd_server_(heartbeat_send_failures|slow_\w+)_total/],
  ["etcd also counts a failed response, and the end of a stream", /^grpc_server_msg_/],
];

const isIn = (exceptions: Exceptions, name: string): boolean =>
  exceptions.some(([, names]) => names.test(name));

export interface MetricsView {
  /** By how much the seed's requests have changed each series, before the faults. */
  readonly seededMetrics: Values;
  /** Counters and histograms of all members, after the faults. */
  readonly totalMetrics: Values;
}

/** Failures that a server can rightly avoid. */
const OF_FAILURES =
  /^etcd_(server_(proposals_failed|slow_read_indexes|read_indexes_failed)|network_disconnected_peers|debugging_server_lease_expired)_total$/;

const FAILED_SENDS = "etcd_network_peer_sent_failures_total";
/** Whether a breaking connection has sends in flight depends on chance. A killed member causes more failures. */
const CHANCE_FAILED_SENDS_MAX = 50;

/** `mustFail`: the faults have left the subject no way to avoid failures. */
export function metricDifferences(subject: MetricsView, reference: MetricsView, mustFail: boolean) {
  const found: { what: string; figures: string }[] = [];
  for (const [name, value] of Object.entries(reference.totalMetrics)) {
    if (!mustFail && OF_FAILURES.test(name)) continue;
    if (name === FAILED_SENDS && value <= CHANCE_FAILED_SENDS_MAX) continue;
    if (value > 0 && !subject.totalMetrics[name] && !isIn(NEED_NOT_MOVE, name))
      found.push({ what: `${name} does not move`, figures: `0 / ${value}` });
  }
  for (const series of Object.keys({ ...subject.seededMetrics, ...reference.seededMetrics })) {
    const [ours = 0, theirs = 0] = [subject, reference].map((each) => each.seededMetrics[series]);
    if (ours !== theirs && !isIn([...NEED_NOT_MOVE, ...NOT_DETERMINED], series))
      found.push({ what: series, figures: `${ours} / ${theirs}` });
  }
  return found;
}
