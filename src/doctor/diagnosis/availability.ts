// SPDX-License-Identifier: Apache-2.0
//
// Rules about who belongs to the cluster, who responds, and who leads.

import { majorityOf } from "../../base/majority.ts";
import { spanText } from "../../base/quantity-text.ts";
import { shellWord } from "../../base/shell-word.ts";
import { addressOfUrl } from "../../base/url-address.ts";
import type { EndpointFacts, Facts, MemberFacts } from "./facts.ts";
import {
  eachWith,
  ifCommits,
  isFinding,
  isMissing,
  isOutside,
  MEMBER_LIST,
  namesOf,
  type Outcome,
  PASSED,
  type Rule,
  STATUS,
  servesReads,
  skipped,
  spareVoters,
  unknown,
  unknownAt,
  votersOf,
} from "./finding.ts";

/** Leader changes that are normal. A rolling restart can cause one for each voter, if that is more. */
const LEADER_CHANGES_MAX = 3;
/** Leader changes are frequent if, on average since a member's start, they are closer than this. */
const LEADER_CHANGE_EVERY_MS = 3_600_000;

const memberOf = ({ members }: Facts, id: string | undefined): MemberFacts | undefined =>
  members.find((member) => member.id === id);
const isUnreachable = ({ state }: MemberFacts): boolean => state === "unreachable";
/** Such a member runs, so the advice for a lost member would do harm. The check `transfers` reports it. */
const isBlocked = ({ blockedTransfers = [] }: Facts, { id }: MemberFacts): boolean =>
  blockedTransfers.some(({ from }) => from === id);
const statusAt = (urls: readonly string[]): string =>
  `etcdx ctl endpoint status -w table --endpoints=${shellWord(urls.join())}`;

/**
 * Responses that say something about this cluster. In another network, as behind a tunnel, an
 * advertised address can belong to anybody, so it counts only if its member is down.
 */
const responsesOf = (facts: Facts): EndpointFacts[] =>
  (facts.endpoints ?? []).filter(
    ({ memberId, isGiven, clusterId, advertiser }) =>
      memberId !== undefined &&
      (isGiven || clusterId === facts.clusterId || memberOf(facts, advertiser)?.state === "down"),
  );

/**
 * Whether leaders with one cluster ID lead different clusters, as after `--force-new-cluster`. A
 * deposed leader whose disk hangs still claims to lead, so the claims alone are no evidence.
 */
function areSeparate(facts: Facts, ids: ReadonlySet<string | undefined>): boolean {
  const listed = facts.members.filter(({ id }) => ids.has(id));
  if (listed.some(({ metrics }) => metrics?.peers?.some((id) => ids.has(id)))) return false;
  if (listed.length < ids.size || listed.some(({ metrics }) => metrics?.peers)) return true;
  return listed.every(servesReads) && !facts.newTerms;
}

/** Without timed reads, as in `top`, nothing shows which of two leaders is deposed and hangs. */
function rivalLeaders(facts: Facts, ids: ReadonlySet<string | undefined>): Outcome {
  const rivals = facts.members.filter(({ id, reads }) => ids.has(id) && !reads);
  if (rivals.length < 2 || facts.newTerms) return PASSED;
  return {
    severity: "warning",
    degrades: true,
    summary: `${rivals.length} members claim to lead`,
    evidence: `each of ${namesOf(rivals)} reports itself as the leader`,
    advice: "One may have a stalled disk, or have formed its own cluster. To see which serve:",
    command: "etcdx ctl endpoint health --cluster",
    page: "troubleshooting.md",
  };
}

/** Servers that were founded with the same flags, or on copies of one disk, have the same IDs. */
function twinServers({ url, behind = "", memberId }: EndpointFacts): Outcome {
  return {
    severity: "critical",
    summary: "two servers with different data have the same IDs",
    evidence: `${url} and ${behind} respond as member ${memberId}, but ${url} has an older revision`,
    advice: "If they should be one cluster, this is a split brain. To compare them:",
    command: statusAt([url, behind]),
    page: "reference/clusters.md#split-brain",
  };
}

export const oneCluster: Rule = (facts) => {
  if (facts.endpoints === undefined) return skipped("the endpoints were not recorded");
  const responses = responsesOf(facts);
  const leading = responses.filter(
    ({ memberId, leader }) => leader && (leader === memberId || !memberOf(facts, memberId)),
  );
  let groups = Map.groupBy(responses, ({ clusterId }) => `cluster ID ${clusterId}`);
  const leaders = new Set(leading.map(({ leader }) => leader));
  if (groups.size < 2 && areSeparate(facts, leaders))
    groups = Map.groupBy(leading, ({ leader }) => `leader ${leader}`);
  const twin = responses.find(({ behind }) => behind !== undefined);
  if (groups.size < 2 && twin) return twinServers(twin);
  if (groups.size < 2) return rivalLeaders(facts, leaders);
  const urlsOf = (group: readonly EndpointFacts[]): string[] => group.map(({ url }) => url);
  return {
    severity: "critical",
    summary: `the endpoints belong to ${groups.size} different clusters`,
    evidence: [...groups].map(([id, group]) => `${id} at ${urlsOf(group).join(", ")}`).join("; "),
    advice: "If they should be one cluster, this may be a split brain. To see who leads:",
    command: statusAt(urlsOf(responses)),
    remedy: {
      text: "Only if several lead and each accepts writes, stop the clients, and save each side:",
      command: "etcdx ctl snapshot save FILE",
    },
    page: "reference/clusters.md#split-brain",
  };
};

/** The members that do not respond, and whose advertised URLs were not given. */
const unmatchedOf = ({ members, endpoints = [] }: Facts): MemberFacts[] =>
  members.filter(
    ({ id, state }) =>
      (state === "down" || state === "unreachable") &&
      !endpoints.some(({ isGiven, advertiser }) => isGiven && advertiser === id),
  );

/** Whether the leader has received data from other members between two readings, but none from this one. */
export function isSilent(facts: Facts, { id }: MemberFacts): boolean {
  const senders = memberOf(facts, facts.leader)?.sample?.senders ?? [];
  return id !== facts.leader && senders.length > 0 && !senders.includes(id);
}

/**
 * Outside the members' network, nobody advertises the given endpoints. One that times out may just be
 * stale, so it counts only for a member that is silent toward the leader too.
 */
const timeoutsOf = (facts: Facts, member: MemberFacts): EndpointFacts[] =>
  (facts.endpoints ?? []).filter(
    ({ advertiser, failure }) =>
      failure === "timeout" &&
      (advertiser === undefined
        ? unmatchedOf(facts).includes(member) && isSilent(facts, member)
        : advertiser === member.id),
  );

/**
 * etcd counts a peer that hangs as connected. A firewall causes timeouts too, so they count only where
 * a response is expected: the endpoint was given, most voters respond at their own URLs, or none leads.
 */
function hangs(facts: Facts, member: MemberFacts): boolean {
  const direct = facts.members.filter(({ id }) =>
    facts.endpoints?.some(({ advertiser, memberId }) => advertiser === id && memberId === id),
  );
  const running = votersOf(facts).filter((one) => !isMissing(one));
  const isExpected = direct.length >= majorityOf(running.length) || facts.leader === undefined;
  return (
    isUnreachable(member) && timeoutsOf(facts, member).some((one) => one.isGiven || isExpected)
  );
}

export const givenEndpoints: Rule = (facts) =>
  (facts.endpoints ?? [])
    .filter(({ isGiven }) => isGiven)
    .map(({ url, problem, failure, advertiser, memberId, clusterId }): Outcome => {
      const isStranger = memberId && clusterId === facts.clusterId && !memberOf(facts, memberId);
      if (!problem && !isStranger) return PASSED;
      const member = problem ? memberOf(facts, advertiser) : undefined;
      if (member && (isMissing(member) || hangs(facts, member)))
        return unknownAt([member], `no status from ${member.name}`);
      // An endpoint that nobody advertises can be another name of a member that does not respond.
      const owners = member ? [member] : facts.members.filter(isUnreachable);
      const unmatched = problem ? unmatchedOf(facts) : [];
      const other =
        unmatched.length > 0
          ? `${url} may be an address of a member that does not respond here: ${namesOf(unmatched)}. The members' URLs:`
          : `Compare ${url} with the members' URLs, before you correct or remove it:`;
      return {
        severity: "warning",
        // A healthy learner rejects logins.
        degrades: problem !== "" && owners.some((one) => !one.isLearner || failure !== "rejection"),
        summary: `the endpoint ${url} ${problem ? "fails" : "leads to no member of the cluster"}`,
        evidence: problem || `ID ${memberId} responds there, which is not in the member list`,
        advice: member
          ? `${member.name} advertises ${url}: look for the cause in its server log. To try again:`
          : other,
        command: member ? statusAt([url]) : MEMBER_LIST,
        page: "troubleshooting.md",
      };
    });

export const quorum: Rule = (facts) => {
  const voters = votersOf(facts);
  const missing = voters.filter(isMissing);
  if (missing.length > 0 && missing.every((member) => isBlocked(facts, member)))
    return unknownAt(missing, `no status from ${namesOf(missing)}`);
  const count = `${voters.length - missing.length} of ${voters.length} voters run`;
  if (spareVoters(facts) < 0) {
    return {
      severity: "critical",
      summary: "the cluster has no quorum",
      evidence: `${count}, and ${majorityOf(voters.length)} are needed; no response from ${namesOf(missing)}`,
      advice: `No quorum: start ${namesOf(missing)}. Only if their data is lost, see etcdx util recover. To confirm the outage:`,
      command: "etcdx ctl endpoint health",
      remedy: {
        text: "Only if their data is lost, recover from a member that is left, or restore the archive of an observer or of etcdx backup, as the manual describes. Both can lose writes:",
        command: "etcdx util recover --help",
      },
      page: "restore.md#recover-from-quorum-loss",
    };
  }
  if (facts.leader !== undefined) return PASSED;
  return {
    severity: "critical",
    summary: "the cluster has no leader",
    evidence: `${count}, but none knows a leader`,
    advice: "No leader: check the disks, and the peer ports between the members. Their state:",
    command: STATUS,
    page: "troubleshooting.md",
  };
};

export const members: Rule = (facts) =>
  facts.members.map((member): Outcome => {
    const { name, state, problem, peerUrl, clientUrls = [] } = member;
    const remove = `etcdx ctl member remove ${shellWord(member.id)}`;
    if (isBlocked(facts, member)) return unknownAt([member], `no status from ${name}`);
    if (state === "unstarted") {
      return {
        severity: "warning",
        degrades: true,
        member,
        summary: "was added and has not started",
        evidence: `it has no name in the member list; its peer URL is ${peerUrl}`,
        advice: "It was added and has not started: start it. To check its URL:",
        command: MEMBER_LIST,
        remedy: ifCommits(facts, "If it was a mistake, remove it. It has no data to lose:", remove),
        page: "members.md",
      };
    }
    if (state === "down") {
      const [word, url] = [name, peerUrl].map(shellWord);
      const isSurplus = member.isLearner || votersOf(facts).length % 2 === 0;
      // From outside, a given endpoint that fails may be its address.
      const hasOtherUrl =
        isOutside(facts) && facts.endpoints?.some((one) => one.isGiven && one.problem);
      const where =
        isOutside(facts) && !isSurplus ? " where the advertised URLs can be reached" : "";
      const text = `Only if it is lost for good, ${isSurplus ? "remove it, or use member replace" : `replace it${where}, or use member remove`}. It cannot return with its data:`;
      const replace = `etcdx ctl member replace ${word} ${word} --peer-urls=${url}`;
      return {
        severity: member.isLearner || spareVoters(facts) > 0 ? "warning" : "critical",
        degrades: true,
        member,
        summary: "is down",
        evidence: `${problem}; no other member reports a connection to it`,
        advice: "It is down: start it. To see whether it responds:",
        command: clientUrls.length > 0 && !hasOtherUrl ? statusAt(clientUrls) : STATUS,
        remedy: ifCommits(facts, text, isSurplus ? remove : replace),
        page: "members.md#replace-a-member",
      };
    }
    if (state === "up") return PASSED;
    if (!hangs(facts, member)) return unknown(`${name} does not respond here: ${problem}`);
    const isGiven = timeoutsOf(facts, member).some((one) => one.isGiven);
    const sign = isSilent(facts, member)
      ? "it sends no status, and nothing to the leader"
      : "its status has timed out";
    const hasSpare = spareVoters(facts) > votersOf(facts).filter((one) => hangs(facts, one)).length;
    return {
      severity: !isGiven || member.isLearner || hasSpare ? "warning" : "critical",
      degrades: isGiven,
      member,
      summary: "does not respond",
      evidence: `${sign}, although the other members are connected to it`,
      advice: "It hangs, or a firewall blocks its client URL. On its machine:",
      command: "ps -C etcd,etcdx -o pid,stat,wchan:32,pcpu,rss",
      page: "troubleshooting.md",
    };
  });

export const elections: Rule = (facts) => {
  const { newTerms = 0, atMs } = facts;
  const steps = { command: "etcdx top", page: "alerts.md#etcdfrequentelections" };
  const advice =
    "Unless the changes were planned, look for slow disks, CPU starvation and packet loss. Watch the leader:";
  if (newTerms > 1) {
    const summary = "the cluster has frequent leader elections";
    const evidence = `the term has risen by ${newTerms} between two polls`;
    return { severity: "warning", summary, evidence, advice, ...steps };
  }
  // A member counts leader changes since its start, and says neither when nor why they were.
  const outcomes = eachWith("metrics", ({ name }, { leaderChanges, startedMs }) => {
    if (leaderChanges === undefined) return skipped("leader changes were not recorded");
    if (startedMs === undefined) return skipped(`${name} does not report its start time`);
    // The first leader that a member sees counts as a change.
    const [changes, upMs] = [leaderChanges - 1, atMs - startedMs];
    if (changes <= Math.max(LEADER_CHANGES_MAX, votersOf(facts).length)) return PASSED;
    const evidence = `${name} has seen ${changes} leader changes in the ${spanText(upMs)} since its start`;
    if (upMs / changes > LEADER_CHANGE_EVERY_MS)
      return skipped(`${evidence}, but does not report when`);
    const summary = "the cluster has had frequent leader elections";
    return { severity: "info", summary, evidence, advice, ...steps };
  })(facts);
  const found = outcomes.filter(isFinding).map((one) => ({ ...one, member: undefined }));
  return [...found.slice(0, 1), ...outcomes.filter((one) => !isFinding(one))];
};

export const learners: Rule = (facts) =>
  facts.members.map((member) => {
    if (!member.isLearner || isMissing(member)) return PASSED;
    const promote = `etcdx ctl member promote ${shellWord(member.id)}`;
    return {
      severity: "warning",
      member,
      summary: "is a learner that was not promoted",
      evidence: "it does not vote, so it adds no fault tolerance",
      advice: "It is a learner. To see whether it has caught up with the leader:",
      command: STATUS,
      remedy: ifCommits(facts, "If it is meant to vote:", promote),
      page: "members.md",
    };
  });

export const voterCount: Rule = (facts) => {
  const { length } = votersOf(facts);
  if (length % 2 === 1) return PASSED;
  return {
    severity: "warning",
    summary: `the cluster has an even number of voters, ${length}`,
    evidence: `it tolerates no more failures than with ${length - 1}, and needs ${majorityOf(length)} for a quorum`,
    advice: "The number of voters is even. See the members, before you add or remove one:",
    command: MEMBER_LIST,
    page: "clusters.md#choose-the-number-of-members",
  };
};

export const advertisedUrls: Rule = ({ members }) =>
  members.map((member) => {
    const urls = [member.peerUrl, ...(member.clientUrls ?? [])].filter((url) => {
      const address = addressOfUrl(url);
      return address !== undefined && "host" in address && /^(0\.0\.0\.0|::)$/.test(address.host);
    });
    if (urls.length === 0)
      return member.clientUrls ? PASSED : skipped("client URLs were not recorded");
    return {
      severity: "warning",
      member,
      summary: "advertises an address that other machines cannot reach",
      evidence: `it advertises ${urls.join(", ")}`,
      advice:
        "Advertise its own address, with --advertise-client-urls or member update. The present URLs:",
      command: MEMBER_LIST,
      page: "members.md",
    };
  });
