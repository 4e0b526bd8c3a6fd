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
const ITEMS_MAX = 1000;

const maybe = optional(number);
const texts = list(text, ITEMS_MAX);

const status = object({
  version: text,
  /** The ID of the leader that it follows. */
  leader: optional(text),
  index: number,
  appliedIndex: number,
  /** What counts against the quota. */
  usedBytes: number,
  quotaBytes: maybe,
  latencyMs: number,
});

const metrics = object({
  isEtcdx: bool,
  release: optional(text),
  startedMs: maybe,
  clockAheadMs: maybe,
  /** The IDs of the members to which it is connected. */
  peers: optional(texts),
  stallMs: maybe,
  corruptFile: optional(text),
  compactRevision: maybe,
  disk: optional(object({ usedBytes: number, limitBytes: number })),
  reserveBytes: maybe,
  prefixes: list(object({ prefix: text, usedBytes: number, limitBytes: number }), ITEMS_MAX),
  isBackupFailing: bool,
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
const sample = object({ ms: number, walSyncs: maybe, walSyncMs: maybe, grownBytes: maybe });

/** Linearizable reads, one after another: the durations of those that succeeded. */
const reads = object({ ms: list(number, ITEMS_MAX), failures: number });

const member = object({
  id: text,
  name: text,
  isLearner: bool,
  /** `unreachable`: not from here, but the other members reach it. */
  state: oneOf("up", "down", "unreachable", "unstarted", "unknown"),
  problem: text,
  peerUrl: text,
  alarms: texts,
  status: optional(status),
  metrics: optional(metrics),
  sample: optional(sample),
  reads: optional(reads),
});

/** Without `notAfterMs`, it could not be read. */
const certificate = object({ source: text, subject: text, notAfterMs: maybe });

export const factsShape = object({
  format: oneOf(FACTS_FORMAT),
  atMs: number,
  /** Why nothing is known about the members; empty otherwise. */
  problem: text,
  leader: optional(text),
  revision: number,
  members: list(member, MEMBERS_MAX),
  /** The names of the members whose data differs; absent if that was not compared. */
  diverged: optional(texts),
  certificates: list(certificate, ITEMS_MAX),
  /** Absent without `--scan`. */
  scan: optional(
    object({ problem: text, prefixes: list(object({ prefix: text, bytes: number }), ITEMS_MAX) }),
  ),
});

export type Facts = TypeOf<typeof factsShape>;
export type MemberFacts = TypeOf<typeof member>;
export type MetricFacts = TypeOf<typeof metrics>;
export type CertificateFacts = TypeOf<typeof certificate>;
