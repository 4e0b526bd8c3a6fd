// SPDX-License-Identifier: Apache-2.0
//
// Checks of what keeps a cluster, or one of its members, from serving.

import { majorityOf } from "../../base/majority.ts";
import { countText, millisecondsText, spanText } from "../../base/quantity-text.ts";
import { shellWord } from "../../base/shell-word.ts";
import { addressOfUrl } from "../../base/url-address.ts";
import type { Facts, MemberFacts } from "./facts.ts";
import { type Check, canCommit, eachWith, isUp, namesOf, spareVoters } from "./finding.ts";

/** From this number of entries on, a member is behind. */
export const LAG_SLOW = 1000;
/** From this difference on, clocks disagree: members tell the time in whole seconds. */
export const CLOCKS_APART_MS = 3000;
/** Half of the default heartbeat interval. */
const WAL_SYNC_SLOW_MS = 50;
/** The default heartbeat interval. */
const ROUND_TRIP_SLOW_MS = 100;
/** By how much a member's reads must be slower than those of all others to show a slow disk. */
const READ_SLOW_FACTOR = 5;
const STATUS = "etcdx ctl endpoint status --cluster -w table";

export const quorum: Check = function* (facts) {
  const voters = facts.members.filter(({ isLearner }) => !isLearner);
  const missing = voters.filter(({ state }) => state === "down" || state === "unstarted");
  const count = `${voters.length - missing.length} of ${voters.length} voters run`;
  if (spareVoters(facts) < 0) {
    yield {
      severity: "critical",
      summary: "the cluster has no quorum",
      evidence: `${count}, and ${majorityOf(voters.length)} are needed; no response from ${namesOf(missing)}`,
      advice: `No quorum: start ${namesOf(missing)}. Only if their data is lost, recover from a member that is left:`,
      command: "etcdx util recover --help",
      page: "disaster-recovery.md#recover-from-quorum-loss",
    };
  } else if (facts.leader === undefined) {
    yield {
      severity: "critical",
      summary: "the cluster has no leader",
      evidence: `${count}, but none knows a leader`,
      advice: "No leader: check the disks, and the peer ports between the members. Their state:",
      command: STATUS,
      page: "troubleshooting.md",
    };
  }
};

export const members: Check = function* (facts) {
  const isSafe = canCommit(facts);
  for (const member of facts.members) {
    const { id, name, state, problem, peerUrl } = member;
    if (state === "unstarted") {
      yield {
        severity: "warning",
        member,
        summary: "was added and has not started",
        evidence: `it has no name in the member list; its peer URL is ${peerUrl}`,
        advice: `It was added and has not started: start it${isSafe ? ", or remove it again:" : ". Then:"}`,
        command: isSafe ? `etcdx ctl member remove ${shellWord(id)}` : STATUS,
        page: "members.md",
      };
    } else if (state === "down") {
      const [word, url] = [name, peerUrl].map(shellWord);
      yield {
        severity: member.isLearner || spareVoters(facts) > 0 ? "warning" : "critical",
        member,
        summary: "is down",
        evidence: `${problem}; the members that respond are not connected to it`,
        advice: `It is down: start it. ${isSafe ? "If its machine or its data are lost:" : "Then:"}`,
        command: isSafe ? `etcdx ctl member replace ${word} ${word} --peer-urls=${url}` : STATUS,
        page: "members.md#replace-a-member",
      };
    } else if (state === "unreachable" && problem === "timed out") {
      // etcd counts a peer that hangs as connected.
      yield {
        severity: "warning",
        member,
        summary: "does not respond",
        evidence: "its status has timed out, although the other members are connected to it",
        advice: "It hangs, or a firewall blocks its client URL. On its machine:",
        command: "ps -C etcd,etcdx -o pid,stat,wchan:32,pcpu,rss",
        page: "troubleshooting.md",
      };
    } else if (state !== "up") yield { unknown: `${name} does not respond here: ${problem}` };
  }
};

const meanSyncMs = ({ sample }: MemberFacts): number =>
  sample?.walSyncs ? (sample.walSyncMs ?? 0) / sample.walSyncs : 0;

const failsReads = ({ reads }: MemberFacts): boolean =>
  reads !== undefined && reads.failures > 0 && reads.ms.length === 0;

/** Why a member's disk counts as stalled, if it does. etcd does not report that itself. */
function stallEvidence(member: MemberFacts): string | undefined {
  const { metrics, sample, status } = member;
  if (metrics?.stallMs) return `it reports no progress for ${spanText(metrics.stallMs)}`;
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
  const { sample, metrics } = member;
  if (meanSyncMs(member) >= WAL_SYNC_SLOW_MS)
    return `its last ${sample?.walSyncs} writes and syncs took ${millisecondsText(meanSyncMs(member))} on average`;
  // etcd does not measure all of its writes. Unlike a slow link, they delay only some of the reads.
  const others = all.filter((other) => other !== member).map(medianReadMs);
  const limitMs = Math.max(ROUND_TRIP_SLOW_MS, READ_SLOW_FACTOR * Math.max(0, ...others));
  if (metrics?.isEtcdx || !sample?.walSyncs || others.length === 0) return undefined;
  if (medianReadMs(member) < limitMs || roundTripMs(member) >= ROUND_TRIP_SLOW_MS) return undefined;
  return `half of its linearizable reads took ${millisecondsText(medianReadMs(member))} or more, while some were fast, as were those of the other members`;
}

export const disks: Check = (facts) =>
  eachWith(facts.members, "metrics", function* (member, { walSyncs }) {
    const common = { member, command: "iostat -x 1" };
    const [evidence, slowness] = [stallEvidence(member), slowWalEvidence(member, facts)];
    if (evidence !== undefined) {
      const advice = "Its disk is stalled; its server log has the details. On its machine:";
      const page = "troubleshooting.md#a-stalled-disk";
      yield {
        ...common,
        severity: "critical",
        summary: "has a stalled disk",
        evidence,
        advice,
        page,
      };
    } else if (slowness !== undefined) {
      yield {
        ...common,
        severity: "warning",
        summary: "has a slow WAL",
        evidence: slowness,
        advice: "Its disk is slow to sync the WAL. See what else writes to it. On its machine:",
        page: "troubleshooting.md#slow-requests",
      };
    } else if (walSyncs.length === 0 || member.sample === undefined)
      yield { unknown: `no durations of WAL syncs from ${member.name}` };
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
  const isMissing = (other: MemberFacts): boolean => metrics?.peers?.includes(other.id) === false;
  return facts.members.filter((other) => other.id !== id && isUp(other) && isMissing(other));
}

export const links: Check = function* (facts) {
  const leader = facts.members.find(({ id }) => id === facts.leader);
  const isCutOff = (member: MemberFacts): boolean =>
    leader !== undefined &&
    isUp(member) &&
    (member.status?.leader === undefined || (failsReads(member) && !failsReads(leader)));
  const common = { advice: "Check its peer port and its network. From another member:" };
  const page = "troubleshooting.md";
  const voters = facts.members.filter((member) => !member.isLearner || isCutOff(member));
  yield* eachWith(voters, "status", function* (member) {
    const found = { ...common, member, command: ping(member), page };
    const lost = unconnected(facts, member).filter((other) => isCutOff(member) || !isCutOff(other));
    const without = lost.length === 0 ? "" : `it has no connection to ${namesOf(lost)}`;
    // A slow leader delays the reads of all members, and a slow disk those of its own.
    const isDelayed = leader !== member && leader && roundTripMs(leader) >= ROUND_TRIP_SLOW_MS;
    const isExplained = isDelayed || hasDiskProblem(member) || (leader && hasDiskProblem(leader));
    if (isCutOff(member) && !hasDiskProblem(member)) {
      const sign = member.status?.leader ? "serves no linearizable read" : "knows no leader";
      const evidence = `it ${sign}, while ${leader?.name} leads${without && `; ${without}`}`;
      yield { ...found, severity: "critical", summary: "is partitioned", evidence };
    } else if (lost.length > 0) {
      yield { ...found, severity: "warning", summary: "has a broken link", evidence: without };
    } else if (!isExplained && roundTripMs(member) >= ROUND_TRIP_SLOW_MS) {
      const evidence = `its fastest linearizable read waited ${millisecondsText(roundTripMs(member))} for other members; overload has this effect too`;
      yield { ...found, severity: "warning", summary: "has a slow link", evidence };
    } else if (!member.reads?.ms.length)
      yield { unknown: `no linearizable read from ${member.name}` };
  });
};

export const lag: Check = (facts) => {
  const index = Math.max(0, ...facts.members.map(({ status }) => status?.index ?? 0));
  return eachWith(facts.members, "status", function* (member, { appliedIndex }) {
    if (index - appliedIndex < LAG_SLOW) return;
    const count = countText(index - appliedIndex);
    yield {
      // Members are asked one after another, so a busy cluster always shows some lag.
      severity: member.reads?.ms.length && member.reads.failures === 0 ? "info" : "warning",
      member,
      summary: `is ${count} entries behind`,
      evidence: `it has applied entry ${appliedIndex} of ${index}`,
      advice: `It is ${count} entries behind. If that grows, its disk or network is too slow:`,
      command: "etcdx ctl endpoint status --cluster",
      page: "troubleshooting.md#slow-requests",
    };
  });
};

export const clocks: Check = (facts) => {
  const all = facts.members.flatMap(({ metrics }) => metrics?.clockAheadMs ?? []);
  const middle = all.sort((one, other) => one - other)[Math.floor((all.length - 1) / 2)] ?? 0;
  return eachWith(facts.members, "metrics", function* (member, { clockAheadMs }) {
    if (clockAheadMs === undefined) return yield { unknown: `no time from ${member.name}` };
    const apartMs = Math.abs(clockAheadMs - middle);
    if (apartMs < CLOCKS_APART_MS) return;
    const apart = `${spanText(apartMs)} ${clockAheadMs > middle ? "ahead of" : "behind"} the others'`;
    yield {
      severity: "warning",
      member,
      summary: "has a wrong clock",
      evidence: `the time in its HTTP responses is ${apart}`,
      advice: `Its clock is ${apart}. On its machine:`,
      command: "timedatectl set-ntp true",
      page: "troubleshooting.md",
    };
  });
};
