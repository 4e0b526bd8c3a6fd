// SPDX-License-Identifier: Apache-2.0
//
// All that a diagnosis is based on, and the format of `etcdx doctor --bundle`. No field may hold a
// value of a key, a credential or a command line. An absent field is unknown.

import {
  bool,
  list,
  number,
  object,
  oneOf,
  optional,
  type TypeOf,
  text,
} from "../../base/json-shape.ts";

export const FACTS_FORMAT = 1;
const MEMBERS_MAX = 100;
const ITEMS_MAX = 100;
/** For prefixes, certificates, endpoints and alarms, of which a cluster can have more. */
const LONG_ITEMS_MAX = 1000;

const maybe = optional(number);
const texts = list(text, ITEMS_MAX);

const status = object({
  version: text,
  /** The ID of the leader that it follows. */
  leader: optional(text),
  index: number,
  appliedIndex: number,
  revision: maybe,
  /** Whether the previous status had the same indexes and revision, so that they belong together. */
  isIdle: optional(bool),
  /** What counts against the quota. */
  usedBytes: number,
  /** The part of the store's file that only a defragmentation releases. */
  freeBytes: maybe,
  quotaBytes: maybe,
  latencyMs: number,
});

const observer = object({
  lagMs: number,
  /** The time up to which its archive has all writes; 0 until it knows. Absent without an archive. */
  restorableMs: maybe,
  comparisons: object({ equal: number, different: number, notMade: number }),
  equalMs: number,
  equalRevisions: number,
  /** The last comparison. Both are 0 unless it was equal. */
  lastEqualRevision: maybe,
  lastEqualMs: maybe,
  v2WriteMs: maybe,
  oddVoters: texts,
  /** Each is an `ObserverProblem`. */
  problems: texts,
  peakBytes: object({ memory: number, disk: number }),
});

const metrics = object({
  isEtcdx: bool,
  release: optional(text),
  startedMs: maybe,
  clockAheadMs: maybe,
  /** The IDs of the members to which it is connected. */
  peers: optional(texts),
  /** The IDs of the members to which it is sending a Raft snapshot. */
  snapshotReceivers: optional(texts),
  stallMs: maybe,
  /** Why it sends its clients to other members, while it does. */
  redirectReason: optional(text),
  corruptFile: optional(text),
  /** When it last joined under a new ID, after losing its data. */
  rejoinedMs: maybe,
  leaderChanges: maybe,
  compactRevision: maybe,
  /** The time of the last compaction since its start. */
  compactedMs: maybe,
  /** An estimate of the rows that are compacted, but not yet removed. */
  compactionBacklogRows: maybe,
  disk: optional(object({ usedBytes: number, limitBytes: number })),
  /** The decision of its disk guard: a `Shortage`, or `none`. */
  shortage: optional(text),
  /** The pages in use in the store's file, with those of the key index. */
  pagesBytes: maybe,
  /** Whether a defragmentation or an arriving snapshot is writing a second store. */
  isCopying: optional(bool),
  anonymousMemory: optional(object({ usedBytes: number, limitBytes: number })),
  /** For how long its main thread was blocked in about a minute: the longest time, and the p99. */
  blockedMs: optional(object({ longest: number, p99: number })),
  /** Only while client threads would help: the share of a minute in which its main thread was busy. */
  busyThread: optional(object({ ratio: number, advisedThreads: number })),
  observer: optional(observer),
  isAuditFailing: optional(bool),
  reserveBytes: maybe,
  prefixes: list(object({ prefix: text, usedBytes: number, limitBytes: number }), LONG_ITEMS_MAX),
  isBackupFailing: bool,
  isArchiveFailing: optional(bool),
  /** Whether no backup follows the last gap of its archive yet. */
  isUnprotected: optional(bool),
  /** The revisions that its directory cannot restore, such as `5-90`, and the time of the next backup. */
  gaps: optional(list(object({ revisions: text, unixMs: number }), ITEMS_MAX)),
  lastBackupMs: maybe,
  backupIntervalMs: maybe,
  isTimelineAmbiguous: optional(bool),
  bucketLagMs: maybe,
  bucketIntervalMs: maybe,
  scrubOverdueMs: maybe,
  certificates: list(object({ port: text, notAfterMs: number }), ITEMS_MAX),
  settings: list(object({ name: text, value: text }), ITEMS_MAX),
  /** Since its start: how many WAL syncs took at most `ms`, and longer than the previous bound. */
  walSyncs: list(object({ ms: number, count: number }), ITEMS_MAX),
});

/** What happened between two readings of the metrics. */
const sample = object({
  ms: number,
  walSyncs: maybe,
  walSyncMs: maybe,
  grownBytes: maybe,
  /** The IDs of the members from which it has received data. */
  senders: optional(texts),
});

/** Linearizable reads, one after another: the durations of those that succeeded. */
const reads = object({ ms: list(number, ITEMS_MAX), failures: number });

const member = object({
  id: text,
  name: text,
  isLearner: bool,
  isObserver: optional(bool),
  /** `unreachable`: not from here, but the other members reach it. */
  state: oneOf("up", "down", "unreachable", "unstarted", "unknown"),
  problem: text,
  peerUrl: text,
  clientUrls: optional(texts),
  alarms: texts,
  status: optional(status),
  metrics: optional(metrics),
  sample: optional(sample),
  reads: optional(reads),
});

/** What an address has responded, with the IDs that the response carried, or why it has not. */
const endpoint = object({
  url: text,
  /** Whether the user has named it. Otherwise a member advertises it. */
  isGiven: bool,
  /** The ID of the member that advertises it. */
  advertiser: optional(text),
  problem: text,
  /** `timeout`: neither a response nor a connection error. `rejection`: an error of a running server. */
  failure: optional(oneOf("timeout", "rejection")),
  clusterId: optional(text),
  memberId: optional(text),
  leader: optional(text),
  /** An address with the same IDs, which had responded with a higher revision before this one was asked. */
  behind: optional(text),
});

/** Requests and bytes per second, and the share of the cost of all requests. */
const client = object({
  name: text,
  reads: number,
  writes: number,
  bytes: number,
  share: number,
  isOverLimit: bool,
});

/** Without `notAfterMs`, it could not be read. */
const certificate = object({ source: text, subject: text, notAfterMs: maybe });

/** What decides whether etcd and etcdx members check permissions alike. */
const auth = object({
  /** Whether the user root exists or may exist. Authentication cannot be enabled without it. */
  hasRoot: bool,
  /** Asked only with `--scan`, and only beside a patch release that a migration would then refuse. */
  isEnabled: optional(bool),
});

const protection = object({
  location: text,
  /** The clusters that have files there. */
  clusterIds: texts,
  /** Whether `etcdx backup` has its data directory next to it, and is not running. */
  isStopped: bool,
  /** The highest revision of this cluster's files before the members were asked for theirs. */
  earlierRevision: number,
  /** Absent without a backup of this cluster. */
  timeline: optional(
    object({
      id: text,
      /** The latest point that can be restored. */
      end: object({ revision: number, unixMs: number }),
      highestRevision: number,
      gaps: texts,
      lastBackupMs: number,
      intervalMs: maybe,
      isAmbiguous: bool,
    }),
  ),
});

export const factsShape = object({
  format: oneOf(FACTS_FORMAT),
  atMs: number,
  /** Why nothing is known about the members; empty otherwise. */
  problem: text,
  /** The cluster whose members are listed. */
  clusterId: optional(text),
  leader: optional(text),
  /** By how much the Raft term has risen between two polls. */
  newTerms: maybe,
  revision: number,
  endpoints: optional(list(endpoint, LONG_ITEMS_MAX)),
  /** All alarms, also those of ID 0 and of removed members. */
  alarms: optional(list(object({ memberId: text, name: text }), LONG_ITEMS_MAX)),
  members: list(member, MEMBERS_MAX),
  /** Raft snapshots, by member IDs, whose sender is defragmenting and gives no status. */
  blockedTransfers: optional(list(object({ from: text, to: text }), ITEMS_MAX)),
  /** The names of the members whose data differs; absent if that was not compared. */
  diverged: optional(texts),
  /** Why not all members that respond were compared by hash; empty if they were. */
  hashProblem: optional(text),
  /** The busiest clients first. `problem` says why some members have not reported theirs. */
  load: optional(object({ problem: text, clients: list(client, ITEMS_MAX) })),
  certificates: list(certificate, LONG_ITEMS_MAX),
  /** Absent if no member may run etcd. */
  auth: optional(auth),
  /** Absent unless `--from` names backups. */
  protection: optional(protection),
  /** Absent without `--scan`. */
  scan: optional(
    object({ problem: text, prefixes: list(object({ prefix: text, bytes: number }), ITEMS_MAX) }),
  ),
});

export type Facts = TypeOf<typeof factsShape>;
export type AuthFacts = Pick<TypeOf<typeof auth>, "hasRoot">;
export type MemberFacts = TypeOf<typeof member>;
export type MetricFacts = TypeOf<typeof metrics>;
export type CertificateFacts = TypeOf<typeof certificate>;
export type EndpointFacts = TypeOf<typeof endpoint>;
export type ProtectionFacts = TypeOf<typeof protection>;
