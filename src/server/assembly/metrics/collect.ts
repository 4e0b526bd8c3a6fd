// SPDX-License-Identifier: Apache-2.0
//
// What the components of a member count in plain fields, under etcd's names. The registry reads it
// during a scrape.

import { ETCD_VERSION, ETCDX_COMMIT, ETCDX_VERSION, withoutPatch } from "../../../api/versions.ts";
import type { Clock } from "../../../base/contracts/clock.ts";
import type { WatchHub } from "../../../core/mvcc/watch/index.ts";
import type { MemberState } from "../../bootstrap/index.ts";
import type { ServerConfig } from "../../config/index.ts";
import { alarmTypeName, collectEndpointMetrics, type Storage } from "../../grpc/index.ts";
import type { GrpcEndpoint } from "../../h2/index.ts";
import { hexId } from "../../peers/index.ts";
import type { ReplicaLoop } from "../../replica/index.ts";
import { collectProcessMetrics, type MetricRegistry } from "../../telemetry/index.ts";
import type { Engines } from "../engines.ts";
import { unusedMetrics } from "./rare-metrics.ts";

export interface Counted {
  readonly config: ServerConfig;
  readonly state: Pick<MemberState, "identity" | "membership">;
  readonly engines: Engines;
  readonly loop: Pick<ReplicaLoop, "lateHeartbeats">;
  readonly storage: Storage;
  readonly hub: WatchHub;
  readonly grpc: GrpcEndpoint;
  readonly clock: Clock;
  /** When the certificates of the ports end, in Unix milliseconds. */
  readonly certificateEnds: () => ReadonlyMap<string, number>;
}

export function collectMetrics(registry: MetricRegistry, counted: Counted): void {
  collectRaft(registry, counted);
  collectStore(registry, counted);
  collectLeases(registry, counted.engines);
  collectWatches(registry, counted.hub);
  collectIdentity(registry, { ...counted.state, ...counted.config });
  collectAlarms(registry, counted.engines);
  collectCertificates(registry, counted.certificateEnds);
  collectEndpointMetrics(registry, counted.grpc);
  collectProcessMetrics(registry, counted.clock);
  unusedMetrics(registry);
  // The first scrape makes all names and compiles all it runs: before anybody has to wait for it.
  registry.format();
}

function collectRaft(registry: MetricRegistry, { engines, loop, state }: Counted): void {
  const { replica } = engines;
  const { identity, membership } = state;
  const { memberId } = identity;
  registry.collect("etcd_server_has_leader", () => Number(replica.status.leader !== 0n));
  registry.collect("etcd_server_is_leader", () => Number(replica.status.leader === memberId));
  registry.collect("etcd_server_is_learner", () => Number(membership.isLearner(memberId)));
  registry.collect(
    "etcd_server_leader_changes_seen_total",
    () => replica.counters().leaderChangesSeen,
  );
  registry.collect("etcd_server_heartbeat_send_failures_total", () => loop.lateHeartbeats);
  // These two are indexes, as in etcd.
  registry.collect("etcd_server_proposals_committed_total", () => replica.status.commit);
  registry.collect("etcd_server_proposals_applied_total", () => replica.appliedIndex);
  registry.collect("etcdx_wal_backlog_bytes", () => replica.walBacklog.bytes);
  registry.collect("etcdx_wal_backlog_limit_bytes", () =>
    replica.hasEarlyApply ? replica.walBacklog.bytesMax : 0,
  );
  registry.collect("etcd_server_proposals_pending", () => replica.pendingProposals);
  registry.collect("etcd_server_proposals_failed_total", () => replica.counters().proposalsFailed);
  registry.collect("etcd_server_slow_read_indexes_total", () => replica.counters().slowReadIndexes);
  registry.collect(
    "etcd_server_read_indexes_failed_total",
    () => replica.counters().failedReadIndexes,
  );
  registry.collect("etcdx_early_elections_total", () => replica.counters().earlyElections);
  registry.collect("etcdx_repeated_writes_total", () => replica.counters().repeatedWrites);
  registry.collect("etcdx_voters", () => membership.members().filter((m) => !m.isLearner).length);
  registry.collectEach("etcd_network_known_peers", (emit) => {
    for (const { id } of membership.members()) emit(1, hexId(memberId), hexId(id));
  });
}

function collectStore(registry: MetricRegistry, { engines, storage }: Counted): void {
  const { store, auth } = engines;
  const { counters } = store;
  registry.collect("etcd_mvcc_range_total", () => counters.ranges);
  registry.collect("etcd_mvcc_put_total", () => counters.puts);
  registry.collect("etcd_mvcc_delete_total", () => counters.deletes);
  registry.collect("etcd_mvcc_txn_total", () => counters.txns);
  registry.collect("etcd_debugging_mvcc_total_put_size_in_bytes", () => counters.putBytes);
  registry.collect("etcd_debugging_mvcc_current_revision", () => store.currentRevision);
  registry.collect("etcd_debugging_mvcc_compact_revision", () => store.compactRevision);
  registry.collect("etcd_debugging_mvcc_keys_total", () => store.keyCount);
  registry.collect("etcd_debugging_mvcc_db_compaction_keys_total", () => store.compactedRows);
  registry.collect("etcd_mvcc_db_total_size_in_bytes", () => storage.sizeBytes());
  registry.collect("etcd_mvcc_db_total_size_in_use_in_bytes", () => storage.sizeInUseBytes());
  registry.collect("etcd_server_quota_backend_bytes", () => storage.quotaBytes);
  registry.collect("etcd_debugging_auth_revision", () => auth.revision);
}

function collectLeases(registry: MetricRegistry, { leases }: Engines): void {
  const { counters } = leases;
  registry.collect("etcd_debugging_lease_granted_total", () => counters.granted);
  registry.collect("etcd_debugging_lease_revoked_total", () => counters.revoked);
  registry.collect("etcd_debugging_lease_renewed_total", () => counters.renewed);
}

function collectWatches(registry: MetricRegistry, hub: WatchHub): void {
  registry.collect("etcd_debugging_mvcc_watch_stream_total", () => hub.stats().streamCount);
  registry.collect("etcd_debugging_mvcc_watcher_total", () => hub.stats().watcherCount);
  registry.collect("etcd_debugging_mvcc_slow_watcher_total", () => hub.stats().laggingCount);
  registry.collect("etcd_debugging_mvcc_events_total", () => hub.stats().eventsSentCount);
  // Events wait in streams, bounded in bytes, and are not counted one by one.
  registry.collect("etcd_debugging_mvcc_pending_events_total", () => 0);
}

/** Who the member is; the cluster's version shows once it is decided. */
export function collectIdentity(
  registry: MetricRegistry,
  {
    identity,
    membership,
    featureGates,
  }: {
    readonly identity: { readonly memberId: bigint };
    readonly membership: { readonly clusterVersion: string | undefined };
    readonly featureGates: ServerConfig["featureGates"];
  },
): void {
  registry.collectEach("etcd_server_version", (emit) => emit(1, ETCD_VERSION));
  registry.collectEach("etcdx_build_info", (emit) => emit(1, ETCDX_VERSION, ETCDX_COMMIT));
  // There is no Go here; the actual runtime takes its place.
  registry.collectEach("etcd_server_go_version", (emit) => emit(1, `node${process.version}`));
  registry.collectEach("etcd_server_id", (emit) => emit(1, hexId(identity.memberId)));
  registry.collectEach("etcd_cluster_version", (emit) => {
    const { clusterVersion } = membership;
    if (clusterVersion !== undefined) emit(1, withoutPatch(clusterVersion));
  });
  registry.collectEach("etcd_server_feature_enabled", (emit) => {
    for (const { name, stage, enabled } of featureGates) emit(Number(enabled), name, stage);
  });
}

/** Shows every active alarm as 1. */
function collectAlarms(registry: MetricRegistry, { alarms }: Engines): void {
  registry.collectEach("etcd_debugging_server_alarms", (emit) => {
    for (const { memberID, alarm } of alarms.list()) emit(1, hexId(memberID), alarmTypeName(alarm));
  });
}

/** Lets operators be warned before a certificate ends. */
function collectCertificates(registry: MetricRegistry, ends: Counted["certificateEnds"]): void {
  registry.collectEach("etcdx_certificate_not_after_seconds", (emit) => {
    for (const [port, endsMs] of ends()) emit(endsMs / 1000, port);
  });
}
