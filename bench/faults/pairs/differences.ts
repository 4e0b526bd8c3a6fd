// SPDX-License-Identifier: Apache-2.0
// In what the subject fared worse than the reference under one schedule.

import { RENEWED_TTL } from "./driver.ts";
import { type MetricsView, metricDifferences } from "./metric-differences.ts";

/** What one client saw. */
export interface ClientView {
  /** Each as "operation: kind". */
  readonly errors: readonly string[];
  /** For puts, gets and watch events, the longest time without a success. */
  readonly gapsMs: Readonly<Record<string, number>>;
  readonly isLeaseLost: boolean;
}

export interface ScheduleView extends MetricsView {
  /** By names such as "go 1": the library, then the endpoints. */
  readonly clients: Readonly<Record<string, ClientView>>;
  /** The locks and elections that still have a key when all clients have finished. */
  readonly stuckQueues: readonly string[];
  /** How long a lease that nobody renews has lasted, up to the end of the trial. */
  readonly abandonedLeaseMs: number;
  readonly peerBytes: number;
  /** For how long the gets of the heavy load were slow or failed; 0 without that load. */
  readonly slowMs: number;
  /** Members that have exited without being killed. */
  readonly exits: number;
  readonly hadDiskFault: boolean;
  /** Of the guarantees that `Check`s test. */
  readonly violations: readonly string[];
  /** How many lists were checked. */
  readonly lists: number;
  /** Of the quota, before the faults. */
  readonly quotaShare: number;
}

export const ABANDONED_TTL = 10;
/** An election takes one to two timeouts, at random, and a split vote as much again. */
const GAP_TOLERANCE_MS = 4000;
const SLOW_TOLERANCE_MS = 3000;
/** Clients renew three times per TTL. Whether a lease outlasts a longer outage depends on its last renewal. */
const SAFE_OUTAGE_MS = (2 / 3) * RENEWED_TTL * 1000;
const PEER_BYTES_FACTOR = 10;
/** With less of etcd's share, its alert on size against quota would come too late. */
const QUOTA_FACTOR_MIN = 0.5;
/** Another release of etcdx has the same share, except for free pages, which vary from run to run. */
const RELEASE_QUOTA_FACTOR_MAX = 1.1;

/** Which of the errors in one of these groups a request gets depends on chance. */
const ERROR_KINDS: readonly (readonly [kind: string, texts: RegExp])[] = [
  [
    "timeout or leader change",
    /timed out|no response in time|deadline exceeded|leader changed|proposal dropped/i,
  ],
  [
    "lost connection",
    /connection (refused|reset|dropped)|ECONNRESET|error reading from server|\bEOF\b/i,
  ],
  ["compacted", /required revision has been compacted/],
];

export function errorKind(text: string): string {
  const kind = ERROR_KINDS.find(([, texts]) => texts.test(text))?.[0];
  return kind ?? text.replace(/^rpc error: code = \w+ desc = /, "").replace(/\d+/g, "N");
}

/** Which of the calls for free queues are in flight when a fault begins depends on chance. */
const stuckKind = (queue: string): string => (queue.includes(": free ") ? "free" : queue);

export interface Difference {
  /** The same in each run that has this difference. */
  readonly what: string;
  readonly figures?: string;
}

const seconds = (...values: number[]): string =>
  `${values.map((ms) => (ms / 1000).toFixed(1)).join(" / ")} s`;

/** The Go client with all endpoints opens its watch at a random member, so each member counts for it. */
function referenceGapMs({ clients }: ScheduleView, name: string, operation: string): number {
  const isRandom = name === "go all" && operation === "watch";
  const names = isRandom ? Object.keys(clients).filter((each) => each.startsWith("go ")) : [name];
  return Math.max(...names.map((each) => clients[each]?.gapsMs[operation] ?? 0));
}

/** `isRelease`: the reference is another release of etcdx. */
export function differences(
  subject: ScheduleView,
  reference: ScheduleView,
  isRelease = false,
): Difference[] {
  const found: Difference[] = [];
  const known = new Set(Object.values(reference.clients).flatMap(({ errors }) => errors));
  for (const [name, ours] of Object.entries(subject.clients)) {
    const theirs = reference.clients[name];
    for (const error of ours.errors)
      if (!known.has(error)) found.push({ what: `${name}: ${error}` });
    const couldKeepLease = !theirs?.isLeaseLost && (theirs?.gapsMs["get"] ?? 0) < SAFE_OUTAGE_MS;
    if (ours.isLeaseLost && couldKeepLease) found.push({ what: `${name}: lost its lease` });
    for (const [operation, gapMs] of Object.entries(ours.gapsMs)) {
      const referenceMs = referenceGapMs(reference, name, operation);
      if (gapMs <= referenceMs + GAP_TOLERANCE_MS) continue;
      found.push({ what: `${name}: ${operation} outage`, figures: seconds(gapMs, referenceMs) });
    }
  }
  const knownStuck = new Set(reference.stuckQueues.map(stuckKind));
  for (const queue of subject.stuckQueues)
    if (!knownStuck.has(stuckKind(queue))) found.push({ what: `${queue} is stuck` });
  // One more election restarts the lease once more.
  if (subject.abandonedLeaseMs > reference.abandonedLeaseMs + ABANDONED_TTL * 1000) {
    const figures = seconds(subject.abandonedLeaseMs, reference.abandonedLeaseMs);
    found.push({ what: "an abandoned lease lasts", figures });
  }
  if (subject.slowMs > reference.slowMs + SLOW_TOLERANCE_MS)
    found.push({ what: "slow under load", figures: seconds(subject.slowMs, reference.slowMs) });
  if (subject.peerBytes >= PEER_BYTES_FACTOR * reference.peerBytes) {
    const megabytes = [subject, reference].map(({ peerBytes }) => (peerBytes / 1e6).toFixed(1));
    found.push({ what: "peer traffic", figures: `${megabytes.join(" / ")} MB` });
  }
  if (subject.exits > reference.exits) found.push({ what: "a member has exited" });
  if (
    !(
      subject.quotaShare <= (isRelease ? RELEASE_QUOTA_FACTOR_MAX : 1) * reference.quotaShare &&
      subject.quotaShare >= QUOTA_FACTOR_MIN * reference.quotaShare
    )
  ) {
    const figures = [subject, reference].map(({ quotaShare }) => quotaShare.toPrecision(3));
    found.push({ what: "share of the quota", figures: figures.join(" / ") });
  }
  const errors = Object.values(subject.clients).flatMap((client) => client.errors);
  // Beside a stalled disk, etcdx continues where etcd fails requests and loses connections.
  const mustFail = !subject.hadDiskFault && errors.some((error) => error.includes("timeout"));
  return [...found, ...metricDifferences(subject, reference, mustFail)];
}
