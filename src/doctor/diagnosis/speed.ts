// SPDX-License-Identifier: Apache-2.0
//
// Rules about what delays a member: its disk, its CPU, its links, its clock and its clients.

import { bytesText, countText, millisecondsText, spanText } from "../../base/quantity-text.ts";
import { shellWord } from "../../base/shell-word.ts";
import { addressOfUrl } from "../../base/url-address.ts";
import type { Facts, MemberFacts } from "./facts.ts";
import {
  eachWith,
  endpointsFlag,
  ifCommits,
  isFinding,
  isMissing,
  isUp,
  namesOf,
  PASSED,
  type Rule,
  STATUS,
  servesReads,
  skipped,
  unknown,
  votersOf,
} from "./finding.ts";
import { redirectCause } from "./redirect.ts";

/** From this number of entries on, a member is behind. */
export const LAG_SLOW = 1000;
/** From this difference on, clocks disagree: members tell the time in whole seconds. */
const CLOCKS_APART_MS = 3000;
/** Half of the default heartbeat interval. */
const WAL_SYNC_SLOW_MS = 50;
/** The default heartbeat interval. */
const ROUND_TRIP_SLOW_MS = 100;
/** By how much a member's reads must be slower than those of all others to show a slow disk. */
const READ_SLOW_FACTOR = 5;
/** Half of the default election timeout. */
const BLOCKED_MS = 500;
/** From this share of the time on, a main thread has no reserve for a peak. */
const SATURATED_RATIO = 0.85;
/** From either rate per second on, a client that causes most of the load is named. */
const BUSY = { requests: 100, bytes: 1_000_000 };
/** More than the reads per second that `doctor` itself sends to a member. */
const OWN_READS_MAX = 15;

const meanSyncMs = ({ sample }: MemberFacts): number =>
  sample?.walSyncs ? (sample.walSyncMs ?? 0) / sample.walSyncs : 0;

const failsReads = ({ reads }: MemberFacts): boolean =>
  reads !== undefined && reads.failures > 0 && reads.ms.length === 0;

/** Why a member's disk counts as stalled, if it does. etcd does not report that itself. */
function stallEvidence(member: MemberFacts): string | undefined {
  const { metrics, sample, status } = member;
  if (metrics?.stallMs) return `it reports no progress for ${spanText(metrics.stallMs)}`;
  if (metrics?.redirectReason === "stalled") return "it reports that it waits for its disk";
  if (metrics?.isEtcdx || !failsReads(member) || sample?.walSyncs !== 0 || !status?.leader)
    return undefined;
  return `it knows a leader, but for ${spanText(sample.ms)} it has synced nothing and served no linearizable read`;
}

const hasDiskProblem = (member: MemberFacts): boolean =>
  stallEvidence(member) !== undefined || meanSyncMs(member) >= WAL_SYNC_SLOW_MS;

function medianReadMs({ reads }: MemberFacts): number {
  const sorted = [...(reads?.ms ?? [])].sort((a, b) => a - b);
  return sorted[Math.floor(sorted.length / 2)] ?? 0;
}

/** Why a member's WAL counts as slow, if it does. */
function slowWalEvidence(member: MemberFacts, { members: all }: Facts): string | undefined {
  const { sample, metrics, reads } = member;
  if (meanSyncMs(member) >= WAL_SYNC_SLOW_MS)
    return `its last ${sample?.walSyncs} writes and syncs took ${millisecondsText(meanSyncMs(member))} on average`;
  // etcd does not measure all of its writes. Unlike a slow link, they delay only some of the reads.
  const others = all.filter((other) => other !== member && other.reads).map(medianReadMs);
  const limitMs = Math.max(ROUND_TRIP_SLOW_MS, READ_SLOW_FACTOR * Math.max(0, ...others));
  if (metrics?.isEtcdx || !sample?.walSyncs || others.length === 0) return undefined;
  // The fastest read includes the distance from here to the member.
  const delayMs = medianReadMs(member) - Math.min(...(reads?.ms ?? []));
  if (delayMs < limitMs || roundTripMs(member) >= ROUND_TRIP_SLOW_MS) return undefined;
  return `half of its linearizable reads took ${millisecondsText(medianReadMs(member))} or more, while some were fast, as were those of the other members`;
}

export const disks = eachWith("metrics", (member, { walSyncs, stallMs, redirectReason }, facts) => {
  const stall = stallEvidence(member);
  if (stall !== undefined) {
    const part = stallMs || redirectReason ? "disk" : "disk or link";
    return {
      severity: "critical",
      summary: `has a stalled ${part}`,
      brief: (names) => `the disk is stalled on ${names}`,
      evidence: stall,
      advice: `Its ${part} is stalled; its server log has the details. On its machine:`,
      command: "iostat -x 1",
      page: "troubleshooting.md#a-stalled-disk",
    };
  }
  const evidence = slowWalEvidence(member, facts);
  if (evidence === undefined) {
    if (walSyncs.length === 0 || member.sample === undefined)
      return unknown(`no durations of WAL syncs from ${member.name}`);
    return member.sample.walSyncs ? PASSED : skipped("an idle member shows no slow syncs");
  }
  const faster = votersOf(facts).find((other) => isUp(other) && !hasDiskProblem(other));
  const canMove = member.id === facts.leader && faster !== undefined && faster !== member;
  const text = `It is the leader. If its disk stays slow, let ${faster?.name} lead:`;
  const move = `etcdx ctl move-leader ${shellWord(faster?.id ?? "")} ${endpointsFlag(facts, member.id)}`;
  const orLink = hasDiskProblem(member) ? "" : " or link";
  return {
    severity: "warning",
    summary: `has a slow WAL${orLink}`,
    evidence,
    advice: `Its disk${orLink} is slow. See what else writes to the WAL's disk. On its machine:`,
    command: "iostat -x 1",
    remedy: canMove ? ifCommits(facts, text, move) : undefined,
    page: "troubleshooting.md#slow-requests",
  };
});

/** How much longer the fastest linearizable read took than a call that needs no other member. */
function roundTripMs({ reads, status }: MemberFacts): number {
  return reads?.ms.length ? Math.min(...reads.ms) - (status?.latencyMs ?? 0) : 0;
}

function ping({ peerUrl }: MemberFacts): string {
  const address = addressOfUrl(peerUrl);
  return address && "host" in address ? `ping -c 5 -- ${shellWord(address.host)}` : STATUS;
}

/** The members that respond here, but to which this one has no connection. */
function unconnected(facts: Facts, { id, metrics }: MemberFacts): MemberFacts[] {
  const isLost = (other: MemberFacts): boolean => metrics?.peers?.includes(other.id) === false;
  return facts.members.filter((other) => other.id !== id && isUp(other) && isLost(other));
}

/** What shows that a member is cut off from the leader, if anything does. */
function partitionSign(member: MemberFacts, leader: MemberFacts | undefined): string | undefined {
  if (leader === undefined) return undefined;
  if (member.status?.leader === undefined) return "knows no leader";
  const reason = member.metrics?.redirectReason;
  if (member !== leader && (reason === "isolated" || reason === "unreachable"))
    return `reports that ${redirectCause(reason)}`;
  return failsReads(member) && servesReads(leader) ? "serves no linearizable read" : undefined;
}

export const links = eachWith("status", (member, status, facts) => {
  const leader = facts.members.find((one) => one.id === facts.leader && !isMissing(one));
  const isCutOff = (one: MemberFacts): boolean => partitionSign(one, leader) !== undefined;
  if (member.isLearner && !isCutOff(member)) return skipped("learners serve no linearizable reads");
  const advice = "Check its peer port and its network. From another member:";
  const found = { advice, command: ping(member), page: "troubleshooting.md" };
  const lost = unconnected(facts, member).filter((other) => isCutOff(member) || !isCutOff(other));
  const without = lost.length === 0 ? "" : `it has no connection to ${namesOf(lost)}`;
  if (isCutOff(member) && !hasDiskProblem(member)) {
    const sign = partitionSign(member, leader);
    const evidence = `it ${sign}, while ${leader?.name} leads${without && `; ${without}`}`;
    // Only its metrics rule out the disk.
    const summary = `is partitioned${status.leader && !member.metrics ? ", or has a stalled disk" : ""}`;
    return { ...found, severity: "critical", degrades: !member.isLearner, summary, evidence };
  }
  if (lost[0] !== undefined) {
    const advice = `Check that ${lost[0].name} is at its peer URL, ${lost[0].peerUrl}. From a member that has lost it:`;
    const steps = { ...found, advice, command: ping(lost[0]) };
    return { ...steps, severity: "warning", summary: "has a broken link", evidence: without };
  }
  // A slow leader delays the reads of all members, and a slow disk those of its own.
  const isDelayed = leader !== member && leader && roundTripMs(leader) >= ROUND_TRIP_SLOW_MS;
  const isExplained = isDelayed || hasDiskProblem(member) || (leader && hasDiskProblem(leader));
  if (!isExplained && roundTripMs(member) >= ROUND_TRIP_SLOW_MS) {
    const evidence = `its fastest linearizable read waited ${millisecondsText(roundTripMs(member))} for other members; overload has this effect too`;
    return { ...found, severity: "warning", summary: "has a slow link", evidence };
  }
  return servesReads(member) ? PASSED : unknown(`no linearizable read from ${member.name}`);
});

const NO_PAUSES = "pauses of the main thread are not reported";

/** A single pause, as of a virtual machine, is no warning. */
export const blockedThread = eachWith("metrics", (_, { blockedMs }) => {
  if (blockedMs === undefined) return skipped(NO_PAUSES);
  if (blockedMs.longest < BLOCKED_MS) return PASSED;
  const isRepeated = blockedMs.p99 >= BLOCKED_MS;
  return {
    severity: isRepeated ? "warning" : "info",
    summary: isRepeated ? "is blocked again and again" : "was blocked briefly",
    evidence: `its main thread did not run for up to ${millisecondsText(blockedMs.longest)} in the last two minutes`,
    advice: "Its main thread was blocked: look for CPU throttling and swapping. On its machine:",
    command: "vmstat 1",
    page: "alerts.md#etcdeventloopdelay",
  };
});

export const busyThread = eachWith("metrics", (_, { blockedMs, busyThread: busy }) => {
  if (blockedMs === undefined) return skipped(NO_PAUSES);
  if (busy === undefined) return PASSED;
  return {
    severity: busy.ratio >= SATURATED_RATIO ? "warning" : "info",
    summary: "would be faster with client threads",
    evidence: `its main thread, which also serves the clients, was busy for ${Math.round(100 * busy.ratio)}% of the last minute`,
    advice: `Restart it with --client-threads=-1, which starts ${busy.advisedThreads} there. Its load:`,
    command: "etcdx top",
    page: "reference/tuning.md#client-threads",
  };
});

/** Whether a member redirects its clients because it is behind, and neither disk nor link explains that. */
function reportsLag(member: MemberFacts, facts: Facts): boolean {
  if (member.metrics?.redirectReason !== "lagging") return false;
  return ![...disks(facts), ...links(facts)].some((one) => isFinding(one) && one.member === member);
}

export const lag = eachWith("status", (member, { appliedIndex }, facts) => {
  const { reads } = member;
  const isReported = reportsLag(member, facts);
  const index = Math.max(...facts.members.map(({ status }) => status?.index ?? 0));
  if (index - appliedIndex < LAG_SLOW && !isReported) return PASSED;
  // A member reports its lag by time, which may be few entries.
  const count = index - appliedIndex;
  const distance = count < LAG_SLOW ? "far" : `${countText(count)} entries`;
  return {
    // Members are asked one after another, so a busy cluster always shows some lag.
    severity: reads?.ms.length && reads.failures === 0 && !isReported ? "info" : "warning",
    summary: `is ${distance} behind`,
    evidence: `it has applied entry ${appliedIndex} of ${index}`,
    advice: `It is ${distance} behind. If that grows, its disk or network is too slow:`,
    command: STATUS,
    page: "troubleshooting.md#slow-requests",
  };
});

export const clocks = eachWith("metrics", ({ name }, { clockAheadMs }, { members }) => {
  if (clockAheadMs === undefined) return unknown(`no time from ${name}`);
  const all = members.flatMap(({ metrics }) => metrics?.clockAheadMs ?? []);
  const middle = all.sort((one, other) => one - other)[Math.floor((all.length - 1) / 2)] ?? 0;
  const apartMs = Math.abs(clockAheadMs - middle);
  if (apartMs < CLOCKS_APART_MS) return PASSED;
  const apart = `${spanText(apartMs)} ${clockAheadMs > middle ? "ahead of" : "behind"} the others'`;
  return {
    severity: "warning",
    summary: "has a wrong clock",
    evidence: `the time in its HTTP responses is ${apart}`,
    advice: `Its clock is ${apart}: turn on NTP. On its machine:`,
    command: "timedatectl status",
    page: "reference/doctor.md#checks",
  };
});

/** One busy client is normal, as a benchmark or kube-apiserver is, until other clients wait. */
export const load: Rule = ({ load, members }) => {
  if (load === undefined) return skipped("the load was not recorded");
  const [first, ...others] = load.clients;
  const rest = load.problem === "" ? PASSED : skipped(load.problem);
  if (first === undefined || first.share <= 0.5) return rest;
  const { name, reads, writes, bytes, share, isOverLimit } = first;
  const waitMs = Math.max(...members.map(medianReadMs));
  const hasOthers = others.some(
    (one) => one.writes > 0 || one.reads > OWN_READS_MAX * members.length,
  );
  const delaysOthers = hasOthers && waitMs >= ROUND_TRIP_SLOW_MS;
  const isBusy = reads + writes >= BUSY.requests || bytes >= BUSY.bytes;
  if (!isBusy && !delaysOthers && !isOverLimit) return rest;
  const effect = isOverLimit
    ? "it is over its rate limit"
    : `linearizable reads take ${millisecondsText(waitMs)}`;
  return [
    {
      severity: isOverLimit || delaysOthers ? "warning" : "info",
      summary: `the client ${name} causes most of the load`,
      evidence: `${Math.floor(share * 100)}% of it, with ${countText(reads)} reads, ${countText(writes)} writes and ${bytesText(bytes)} a second; ${effect}`,
      advice: "See whether its load is intended, before you limit it. Key 6 shows its prefixes:",
      command: "etcdx top",
      page: "reference/tuning.md#rate-limits",
    },
    rest,
  ];
};
