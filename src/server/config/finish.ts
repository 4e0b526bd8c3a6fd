// SPDX-License-Identifier: Apache-2.0

import {
  isSecure,
  joinUrls,
  type MemberUrl,
  parseMemberUrls,
} from "../../base/cluster-urls/index.ts";
import { timerDelay } from "../../base/timer-delay.ts";
import { readAudit } from "./audit-config.ts";
import { readAuthToken } from "./auth-token.ts";
import { readAutoCompaction } from "./auto-compaction.ts";
import { readBackups } from "./backup-config.ts";
import { clusterVersionMax } from "./cluster-version-max.ts";
import type { ConfigLine } from "./config-line.ts";
import { readDiscovery } from "./discovery-config.ts";
import {
  COMPACT_HASH_CHECK,
  featureGatesWith,
  INITIAL_CORRUPT_CHECK,
  LEASE_CHECKPOINT,
  LEASE_CHECKPOINT_PERSIST,
  PRIORITY_REQUEST,
  SET_MEMBER_LOCAL_ADDR,
  switchedOn,
} from "./feature-gates.ts";
import { readMemoryLimit } from "./memory-limit.ts";
import { readQuotaRules } from "./quotas.ts";
import { readRateLimits } from "./rate-limits.ts";
import type {
  GrpcKeepalive,
  HttpConfig,
  LoggingConfig,
  ServerConfig,
  TracingConfig,
} from "./server-config.ts";
import type { Settings } from "./settings.ts";
import { cipherProblem, cipherWarning, readTls, type TlsConfig } from "./tls-config.ts";
import { DEFAULT_NAME } from "./validate.ts";

/** A request that got no answer is given up after this and two election timeouts. */
const REQUEST_TIMEOUT_BASE_MS = 5000;

/** The machine's own address, or why it is unknown. */
export type HostDetection =
  | { readonly host: string; readonly error: undefined }
  | { readonly host: undefined; readonly error: string };

const CALLER = "config/finish.ts";
const DEFAULT_PEER_URL = "http://localhost:2380";
const DEFAULT_CLIENT_URL = "http://localhost:2379";
const DEFAULT_INITIAL_CLUSTER = `${DEFAULT_NAME}=${DEFAULT_PEER_URL}`;
const SNAPSHOT_COUNT_DEFAULT = 10_000;
const SNAPSHOT_CATCHUP_ENTRIES_DEFAULT = 5_000;
const BCRYPT_COSTS = { min: 4, max: 31, standard: 10 };
const AUTH_TOKEN_TTL_S_DEFAULT = 300;
const RAFT_TIMEOUT_MS_MIN = 5000;
const MIB = 1024 * 1024;
const GRPC_MIN_TIME_MS_DEFAULT = 300_000;
const GRPC_INTERVAL_MS_DEFAULT = 7_200_000;
const GRPC_INTERVAL_MS_MIN = 1000;
const GRPC_TIMEOUT_MS_DEFAULT = 20_000;
const WARNING_UNARY_REQUEST_DURATION_MS_DEFAULT = 300;

export interface Finished {
  /** Undefined when the server cannot start. */
  readonly config: ServerConfig | undefined;
  readonly lines: readonly ConfigLine[];
  /** The errors, each with the lines that etcd logs for it; the last line ends the process. */
  readonly failures: readonly (readonly ConfigLine[])[];
}

/** Derives options from each other and freezes the result. */
export function finishConfig(
  settings: Settings,
  logging: LoggingConfig,
  detectHost: () => HostDetection,
): Finished {
  const lines: ConfigLine[] = [];
  const advertised = replaceDefaultHosts(settings, detectHost(), lines);
  const name = settings.text("name");
  let dataDir = settings.text("data-dir");
  if (dataDir === "") {
    dataDir = `${name}.etcd`;
    const fields = { "data-dir": dataDir };
    lines.push(line("warn", "'data-dir' was empty; using default", fields));
  }
  const { clientTls, peerTls } = readTls(settings);
  const tlsError = checkTls(settings, clientTls, peerTls);
  const autoCompaction = readAutoCompaction(settings);
  const authToken = readAuthToken(settings.text("auth-token"));
  if (tlsError !== undefined || !autoCompaction.ok || !authToken.ok) {
    const failures: ConfigLine[][] = [];
    if (tlsError !== undefined) failures.push([fatal(tlsError)]);
    if (!autoCompaction.ok) failures.push([fatal(autoCompaction.error)]);
    if (!authToken.ok) {
      const { error, cause } = authToken;
      const first = line("error", "problem loading token options", { error: cause });
      failures.push([first, fatal(error)]);
    }
    return { config: undefined, lines, failures };
  }
  if (authToken.unknown.length > 0) {
    lines.push(line("warn", "unknown JWT options", { keys: authToken.unknown }));
  }
  const warning = cipherWarning(settings.list("cipher-suites"));
  if (warning !== undefined) lines.push(line("warn", ...warning));
  const given = settings.text("initial-cluster");
  const derived = advertised.peerUrls.map((url) => `${name}=${url.text}`).join(",");
  const followsName = name !== DEFAULT_NAME && given === DEFAULT_INITIAL_CLUSTER;
  const initialCluster = followsName ? derived : given;
  const gates = settings.list("feature-gates");
  const isGateOn = (gate: string): boolean => gates.includes(switchedOn(gate));
  const config: ServerConfig = {
    name,
    dataDir,
    walDir: settings.text("wal-dir") || undefined,
    advertisePeerUrls: advertised.peerUrls,
    advertiseClientUrls: advertised.clientUrls,
    ...readConnections(settings),
    bindsPeerAddress: isGateOn(SET_MEMBER_LOCAL_ADDR),
    unsafeNoFsync: settings.bool("unsafe-no-fsync"),
    clientTls,
    peerTls,
    initialCluster,
    ...readClustering(settings),
    ...readNumbers(settings),
    isCalledEtcd: settings.isEtcd,
    tellsActivity: !settings.isEtcd,
    autoCompaction: autoCompaction.config,
    authToken: authToken.config,
    bcryptCost: readBcryptCost(settings, lines),
    leaseCheckpoint: isGateOn(LEASE_CHECKPOINT),
    leaseCheckpointPersist: isGateOn(LEASE_CHECKPOINT_PERSIST),
    priorityRequests: isGateOn(PRIORITY_REQUEST),
    featureGates: featureGatesWith(gates),
    corruptionChecks: readCorruptionChecks(settings, isGateOn),
    clusterVersionMax: clusterVersionMax(settings),
    downgradeCheckMs: settings.durationMs("downgrade-check-time"),
    logging,
  };
  return { config: deepFreeze(config), lines, failures: [] };
}

function readCorruptionChecks(settings: Settings, isGateOn: (gate: string) => boolean) {
  return {
    initial: isGateOn(INITIAL_CORRUPT_CHECK) && !settings.bool("observer"),
    currentMs: settings.durationMs("corrupt-check-time"),
    checksOwnHashes: settings.bool("compare-hashes") && !settings.bool("observer"),
    comparesCompactions: isGateOn(COMPACT_HASH_CHECK),
    compactionsMs: settings.durationMs("compact-hash-check-time"),
    scrubMs: settings.durationMs("scrub-interval"),
  };
}

function readClustering(settings: Settings) {
  // An observer has no clients to protect.
  const isOnForClients = (name: string): boolean =>
    settings.bool(name) && (settings.isSet(name) || !settings.bool("observer"));
  const isJoining = settings.text("initial-cluster-state") === "existing";
  return {
    discovery: readDiscovery(settings),
    initialClusterToken: settings.text("initial-cluster-token"),
    initialClusterState: isJoining ? ("existing" as const) : ("new" as const),
    initialElectionTickAdvance: settings.bool("initial-election-tick-advance"),
    strictReconfigCheck: settings.bool("strict-reconfig-check"),
    addsAsLearner: settings.bool("add-as-learner"),
    preVote: settings.bool("pre-vote"),
    electsEarly: settings.bool("early-election"),
    repeatsLostWrites: settings.bool("repeat-lost-writes"),
    followerCommit: settings.bool("follower-commit"),
    earlyApply: isOnForClients("early-apply"),
    redirectsClients: isOnForClients("redirect-clients"),
    allowsUnpatchedPeers: settings.bool("allow-unpatched-peers"),
    dropsV2Keys: settings.list("v2-deprecation").some((stage) => stage !== "write-only"),
    forceNewCluster: settings.bool("force-new-cluster"),
    isObserver: settings.bool("observer"),
    hasClientPolicy: settings.isSet("listen-client-urls"),
    rejoin: settings.bool("rejoin") && !settings.bool("observer"),
    bootstrapsDespiteBackups: settings.bool("bootstrap-despite-backups"),
  };
}

function readConnections(settings: Settings) {
  return {
    reusePort: settings.bool("socket-reuse-port"),
    raftReadTimeoutMs: atLeastDefault(settings.durationMs("raft-read-timeout")),
    raftWriteTimeoutMs: atLeastDefault(settings.durationMs("raft-write-timeout")),
    listenPeerUrls: settings.urls("listen-peer-urls"),
    listenClientUrls: settings.urls("listen-client-urls"),
    listenClientHttpUrls: settings.urls("listen-client-http-urls"),
    listenMetricsUrls: settings.urls("listen-metrics-urls"),
    http: readHttp(settings),
    tracing: readTracing(settings),
  };
}

function readHttp(settings: Settings): HttpConfig {
  const hosts = settings.list("host-whitelist");
  return {
    hasJsonGateway: settings.bool("enable-grpc-gateway"),
    hasProfiles: settings.bool("enable-pprof") || settings.text("log-level") === "debug",
    measuresCalls: settings.text("metrics") === "extensive",
    corsOrigins: settings.origins("cors"),
    rejectsOtherOrigins: !settings.isEtcd,
    hosts: hosts.includes("*") ? [] : hosts.filter((host) => host !== ""),
  };
}

function readTracing(settings: Settings): TracingConfig | undefined {
  if (!settings.bool("enable-distributed-tracing")) return undefined;
  return {
    address: settings.text("distributed-tracing-address"),
    serviceName: settings.text("distributed-tracing-service-name"),
    instanceId: settings.text("distributed-tracing-instance-id"),
    samplesPerMillion: Number(settings.integer("distributed-tracing-sampling-rate")),
  };
}

/** Like etcd, silently replaces a shorter timeout between members by the default. */
function atLeastDefault(milliseconds: number): number {
  return timerDelay(Math.max(milliseconds, RAFT_TIMEOUT_MS_MIN));
}

function readNumbers(settings: Settings) {
  const number = (name: string): number => Number(settings.integer(name));
  const heartbeatIntervalMs = number("heartbeat-interval");
  const electionTimeoutMs = number("election-timeout");
  return {
    heartbeatIntervalMs,
    electionTimeoutMs,
    requestTimeoutMs: REQUEST_TIMEOUT_BASE_MS + 2 * electionTimeoutMs,
    electionTicks: Math.floor(electionTimeoutMs / heartbeatIntervalMs),
    snapshotCount: number("snapshot-count") || SNAPSHOT_COUNT_DEFAULT,
    snapshotCatchupEntries: number("snapshot-catchup-entries") || SNAPSHOT_CATCHUP_ENTRIES_DEFAULT,
    keepsMoreForCatchup: number("snapshot-catchup-entries") === SNAPSHOT_CATCHUP_ENTRIES_DEFAULT,
    maxSnapshots: number("max-snapshots"),
    maxWals: number("max-wals"),
    bootstrapDefragBytes: number("bootstrap-defrag-threshold-megabytes") * MIB,
    maxLearners: number("max-learners"),
    quotaBackendBytes: number("quota-backend-bytes"),
    watchesSpace: settings.bool("space-monitor"),
    backups: readBackups(settings),
    storePace: {
      commitMs: settings.durationMs("backend-batch-interval"),
      commitOperations: Math.max(number("backend-batch-limit"), 0),
      compactionRows: Math.max(number("compaction-batch-limit"), 0),
      compactionPauseMs: settings.durationMs("compaction-sleep-interval"),
    },
    maxRequestBytes: number("max-request-bytes"),
    maxTxnOps: number("max-txn-ops"),
    clientThreads: number("client-threads"),
    audit: readAudit(settings),
    rateLimits: readRateLimits(settings),
    quotaRules: readQuotaRules(settings),
    memoryLimitBytes: readMemoryLimit(settings),
    maxConcurrentStreams: number("max-concurrent-streams"),
    authTokenTtlMs: (number("auth-token-ttl") || AUTH_TOKEN_TTL_S_DEFAULT) * 1000,
    grpcKeepalive: grpcKeepalive(
      settings.durationMs("grpc-keepalive-min-time"),
      settings.durationMs("grpc-keepalive-interval"),
      settings.durationMs("grpc-keepalive-timeout"),
    ),
    watchProgressNotifyIntervalMs: settings.durationMs("watch-progress-notify-interval"),
    warningApplyDurationMs: settings.durationMs("warning-apply-duration"),
    warningUnaryRequestDurationMs:
      settings.durationMs("warning-unary-request-duration") ||
      WARNING_UNARY_REQUEST_DURATION_MS_DEFAULT,
  };
}

function readBcryptCost(settings: Settings, lines: ConfigLine[]): number {
  const { min, max, standard } = BCRYPT_COSTS;
  const given = Number(settings.integer("bcrypt-cost"));
  if (given >= min && given <= max) return given;
  const fields = {
    "min-cost": min,
    "max-cost": max,
    "default-cost": standard,
    "given-cost": given,
  };
  lines.push(line("warn", "use default bcrypt cost instead of the invalid given cost", fields));
  return standard;
}

/** Zero or less means the defaults of Go's gRPC library. */
export function grpcKeepalive(
  minTimeMs: number,
  intervalMs: number,
  timeoutMs: number,
): GrpcKeepalive {
  const isPinging = intervalMs > 0 && timeoutMs > 0;
  return {
    minTimeMs: minTimeMs > 0 ? minTimeMs : GRPC_MIN_TIME_MS_DEFAULT,
    intervalMs: isPinging ? Math.max(intervalMs, GRPC_INTERVAL_MS_MIN) : GRPC_INTERVAL_MS_DEFAULT,
    timeoutMs: isPinging ? timeoutMs : GRPC_TIMEOUT_MS_DEFAULT,
  };
}

interface Advertised {
  readonly peerUrls: readonly MemberUrl[];
  readonly clientUrls: readonly MemberUrl[];
}

/**
 * A member that listens everywhere and announces the default URL would announce `localhost`:
 * the machine's own address goes there instead, with the port of the first listener.
 */
function replaceDefaultHosts(
  settings: Settings,
  detected: HostDetection,
  lines: ConfigLine[],
): Advertised {
  const peerUrls = settings.urls("initial-advertise-peer-urls");
  const clientUrls = settings.urls("advertise-client-urls");
  if (detected.host === undefined) {
    lines.push(line("info", "failed to detect default host", { error: detected.error }));
    return { peerUrls, clientUrls };
  }
  const { host } = detected;
  const replace = (urls: readonly MemberUrl[], standard: string, listenName: string) => {
    const [first] = settings.urls(listenName);
    if (joinUrls(urls) !== standard || first?.hostname !== "0.0.0.0") return urls;
    const parsed = parseMemberUrls([`http://${host}:${first.port}`]);
    return parsed.ok ? parsed.urls : urls;
  };
  const newPeerUrls = replace(peerUrls, DEFAULT_PEER_URL, "listen-peer-urls");
  const newClientUrls = replace(clientUrls, DEFAULT_CLIENT_URL, "listen-client-urls");
  if (newPeerUrls !== peerUrls || newClientUrls !== clientUrls) {
    lines.push(line("info", "detected default host for advertise", { host }));
  }
  return { peerUrls: newPeerUrls, clientUrls: newClientUrls };
}

/** What is missing or unknown for listening with TLS. */
function checkTls(
  settings: Settings,
  clientTls: TlsConfig,
  peerTls: TlsConfig,
): string | undefined {
  const unknownCipher = cipherProblem(settings.list("cipher-suites"));
  if (unknownCipher !== undefined) return unknownCipher;
  const isWithout = ({ certFile, keyFile, isAuto }: TlsConfig): boolean =>
    certFile === "" && keyFile === "" && !isAuto;
  const peer = settings.urls("listen-peer-urls").find(isSecure);
  if (peer !== undefined && isWithout(peerTls)) {
    return `cannot listen on TLS for ${peer.host}: KeyFile and CertFile are not presented`;
  }
  const secureClientUrls = ["listen-client-urls", "listen-client-http-urls"].flatMap((name) =>
    settings.urls(name),
  );
  const client = secureClientUrls.find(isSecure);
  if (client === undefined || !isWithout(clientTls)) return undefined;
  return (
    "TLS key/cert (--cert-file, --key-file) must be provided for client url " +
    `${client.text} with HTTPS scheme`
  );
}

function fatal(error: string): ConfigLine {
  return line("fatal", "discovery failed", { error });
}

function line(
  level: ConfigLine["level"],
  message: string,
  fields: ConfigLine["fields"],
): ConfigLine {
  return { level, caller: CALLER, message, fields, early: false };
}

function deepFreeze<T extends object>(value: T): T {
  for (const inner of Object.values(value)) {
    if (typeof inner === "object" && inner !== null) deepFreeze(inner);
  }
  return Object.freeze(value);
}
