// SPDX-License-Identifier: Apache-2.0

import { arch, availableParallelism, cpus, platform } from "node:os";
import { ETCD_VERSION, ETCDX_VERSION } from "../../../api/versions.ts";
import type { LogFields } from "../../../base/contracts/logger.ts";
import { durationText } from "../../../base/duration-text.ts";
import { QUOTA_BYTES_DEFAULT } from "../../../core/quota/index.ts";
import type { DataPaths } from "../../bootstrap/index.ts";
import {
  type AutoCompactionConfig,
  changedGates,
  type MemberUrl,
  type ServerConfig,
} from "../../config/index.ts";

const NANOSECONDS_PER_MS = 1_000_000;
/** The defaults of the discovery flags. */
const NO_DISCOVERY = {
  token: "",
  endpoints: [],
  dialTimeoutMs: 2000,
  requestTimeoutMs: 5000,
  keepaliveTimeMs: 2000,
  keepaliveTimeoutMs: 6000,
  insecureTransport: true,
  insecureSkipVerify: false,
  certFile: "",
  keyFile: "",
  caFile: "",
  user: "",
};

export function textsOf(urls: readonly MemberUrl[]): string[] {
  return urls.map(({ text }) => text);
}

/** The settings of a member under etcd's names and in its order, for the first line of a start. */
export function settingsFields(
  config: ServerConfig,
  paths: DataPaths,
  isInitialized: boolean,
): LogFields {
  return {
    "etcd-version": ETCD_VERSION,
    "git-sha": `Not provided (etcdx ${ETCDX_VERSION})`,
    "go-version": `node${process.version}`,
    "go-os": platform(),
    "go-arch": arch() === "x64" ? "amd64" : arch(),
    "max-cpu-set": availableParallelism(),
    "max-cpu-available": cpus().length,
    "member-initialized": isInitialized,
    name: config.name,
    "data-dir": config.dataDir,
    "wal-dir": config.walDir ?? "",
    "wal-dir-dedicated": config.walDir ?? "",
    "member-dir": paths.member,
    "force-new-cluster": config.forceNewCluster,
    "heartbeat-interval": durationText(config.heartbeatIntervalMs),
    "election-timeout": durationText(config.electionTicks * config.heartbeatIntervalMs),
    "initial-election-tick-advance": config.initialElectionTickAdvance,
    "snapshot-count": config.snapshotCount,
    "max-wals": config.maxWals,
    "max-snapshots": config.maxSnapshots,
    "snapshot-catchup-entries": config.snapshotCatchupEntries,
    ...addressFields(config),
    "local-address": "",
    cors: config.http.corsOrigins,
    "host-whitelist": everyone(config.http.hosts.toSorted()),
    // A member with a log ignores these two.
    "initial-cluster": isInitialized ? "" : config.initialCluster,
    "initial-cluster-state": config.initialClusterState,
    "initial-cluster-token": isInitialized ? "" : config.initialClusterToken,
    "quota-backend-bytes": config.quotaBackendBytes || QUOTA_BYTES_DEFAULT,
    "max-request-bytes": config.maxRequestBytes,
    "max-concurrent-streams": config.maxConcurrentStreams,
    "pre-vote": config.preVote,
    "feature-gates": changedGates(config.featureGates).join(),
    "initial-corrupt-check": config.corruptionChecks.initial,
    "corrupt-check-time-interval": durationText(config.corruptionChecks.currentMs),
    "compact-check-time-interval": durationText(config.corruptionChecks.compactionsMs),
    ...compactionFields(config.autoCompaction),
    ...discoveryFields(config),
    "downgrade-check-interval": durationText(config.downgradeCheckMs),
    "max-learners": config.maxLearners,
    "v2-deprecation": "write-only",
  };
}

/** The URLs of a member. */
export function addressFields(config: ServerConfig): LogFields {
  return {
    "initial-advertise-peer-urls": textsOf(config.advertisePeerUrls),
    "listen-peer-urls": textsOf(config.listenPeerUrls),
    "advertise-client-urls": textsOf(config.advertiseClientUrls),
    "listen-client-urls": textsOf(config.listenClientUrls),
    "listen-metrics-urls": textsOf(config.listenMetricsUrls),
  };
}

function everyone(names: readonly string[]): readonly string[] {
  return names.length === 0 ? ["*"] : names;
}

/** Like etcd, prints a number of revisions as if it were nanoseconds. */
function compactionFields(config: AutoCompactionConfig): LogFields {
  const isByRevision = config.mode === "revision";
  const keptMs = isByRevision
    ? config.retention / NANOSECONDS_PER_MS
    : config.mode === "periodic"
      ? config.periodMs
      : 0;
  return {
    "auto-compaction-mode": isByRevision ? "revision" : "periodic",
    "auto-compaction-retention": durationText(keptMs),
    "auto-compaction-interval": durationText(keptMs),
  };
}

function discoveryFields({ discovery }: ServerConfig): LogFields {
  const found = discovery?.kind === "etcd" ? discovery : NO_DISCOVERY;
  return {
    "discovery-token": found.token,
    "discovery-endpoints": found.endpoints.join(),
    "discovery-dial-timeout": durationText(found.dialTimeoutMs),
    "discovery-request-timeout": durationText(found.requestTimeoutMs),
    "discovery-keepalive-time": durationText(found.keepaliveTimeMs),
    "discovery-keepalive-timeout": durationText(found.keepaliveTimeoutMs),
    "discovery-insecure-transport": found.insecureTransport,
    "discovery-insecure-skip-tls-verify": found.insecureSkipVerify,
    "discovery-cert": found.certFile,
    "discovery-key": found.keyFile,
    "discovery-cacert": found.caFile,
    "discovery-user": found.user,
  };
}
