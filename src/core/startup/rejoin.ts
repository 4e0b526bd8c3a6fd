// SPDX-License-Identifier: Apache-2.0
//
// A member that has lost data has forgotten votes and acknowledged entries. It may take part again only
// under a new ID: the others remove the old one and add the new one.

import { majorityOf } from "../../base/majority.ts";
import {
  formatId,
  isFutureVoter,
  isStarted,
  type Member,
  secondsSinceJoining,
} from "../membership/index.ts";
import type { LocalData, MemberReport, StartupStep, StartupView } from "./startup-view.ts";

/** Minimum time between two losses of one member's data: its disk may be failing. */
export const REJOIN_INTERVAL_SECONDS = 600;
/** A disk that keeps corrupting data would otherwise cost a snapshot in every such interval. */
export const REJOINS_PER_DAY_MAX = 3;
const DAY_SECONDS = 86_400;

/** A peer's member list, and the other voters that report the same about this member. */
interface Agreement extends MemberReport {
  readonly voters: readonly Member[];
}

const LOST_QUORUM = "if a quorum has lost its data, run etcdx util recover";
/** The cluster may need this member's vote, and only the operator knows that it has never voted. */
const NEW_VOTER =
  "if this member has never run since member add, start it once with --rejoin=false --initial-cluster-state=existing";

const wait = (reason: string): StartupStep => ({ kind: "wait", reason });

/** The next step of a member that cannot use its data and must not bootstrap. */
export function rejoinStep(view: StartupView): StartupStep {
  const running = view.peers.filter((peer) => peer.kind === "member");
  const eligible = running.filter((peer) => mayJoin(view.local, peer));
  if (eligible.length === 0) return wait(noClusterReason(running));
  const steps = eligible
    .map((peer) => agreementWith(peer, eligible))
    .sort((a, b) => b.voters.length - a.voters.length)
    .map((agreement) => stepIn(agreement, view));
  const actions = steps.filter((step) => "voters" in step);
  if (new Set(actions.map(({ clusterId }) => clusterId)).size > 1) {
    return wait("two clusters list this member: stop the members of the obsolete one");
  }
  return actions[0] ?? steps[0] ?? wait(noClusterReason([]));
}

/** Whether a voter could rejoin if it stopped now. */
export function areOthersQuorum(
  members: readonly Member[],
  ownId: bigint,
  isReached: (id: bigint) => boolean,
): boolean {
  const voters = members.filter(({ isLearner }) => !isLearner).map(({ id }) => id);
  const others = voters.filter((id) => id !== ownId && isReached(id));
  return voters.includes(ownId) && others.length >= majorityOf(voters.length);
}

/** Local data may be the last copy of its cluster, and is never exchanged for another cluster's. */
function mayJoin(local: LocalData, { clusterId, members }: MemberReport): boolean {
  if (local.state === "empty") return true;
  const ownCluster = local.identity?.clusterId ?? local.marker?.clusterId;
  if (ownCluster !== undefined) return ownCluster === clusterId;
  const stored = local.storedMemberIds;
  return stored.length === 0 || members.some(({ id }) => stored.includes(id));
}

function noClusterReason([other]: readonly MemberReport[]): string {
  if (other === undefined) {
    return (
      "no running member responds: start the others, or name them in --initial-cluster; if a " +
      "quorum has lost its data, run etcdx util recover or restore a backup"
    );
  }
  return (
    `the peers belong to cluster ${formatId(other.clusterId)}, and the local data to another: ` +
    "move the data directory away to join them"
  );
}

function agreementWith(peer: MemberReport, all: readonly MemberReport[]): Agreement {
  const { clusterId, own, members } = peer;
  const hasStarted = (member: Member | undefined) => member !== undefined && isStarted(member);
  const agreeing = all.filter(
    (other) =>
      other.clusterId === clusterId &&
      other.own?.id === own?.id &&
      hasStarted(other.own) === hasStarted(own),
  );
  // A machine with the wrong volume responds at one member's URL under the ID of another.
  const responds = ({ id, peerUrls }: Member): boolean =>
    agreeing.some(
      ({ memberId = id, urls }) => memberId === id && urls.some((url) => peerUrls.includes(url)),
    );
  const voters = members.filter((each) => !each.isLearner && each.id !== own?.id && responds(each));
  return { ...peer, voters };
}

function stepIn(agreement: Agreement, view: StartupView): StartupStep {
  const { clusterId, members, own, voters } = agreement;
  const { local, learnersMax } = view;
  const change = { clusterId, voters };
  const isMarked =
    local.marker !== undefined && (local.marker.clusterId ?? clusterId) === clusterId;
  const others = members.filter(({ id, isLearner }) => !isLearner && id !== own?.id).length;
  const lacking = (needed: number, otherwise = LOST_QUORUM): StartupStep | undefined =>
    voters.length >= needed
      ? undefined
      : wait(
          `${voters.length} of the ${others} other voters respond, and ${needed} are needed: start ` +
            `the others; ${otherwise}`,
        );
  if (own === undefined && !isMarked) {
    return wait(
      `cluster ${formatId(clusterId)} does not list this member: run member add, or if it was ` +
        "added, set --initial-advertise-peer-urls to the URLs in member list",
    );
  }
  const stranger = strangerReason(agreement, view);
  if (stranger !== undefined) return wait(stranger);
  if (own !== undefined && isUnusedId(own, view, isMarked)) {
    // Enough voters that one of them is in every quorum in which this ID could have voted.
    const needed = Math.min(others, others + 2 - majorityOf(others + 1));
    return (
      lacking(needed, own.isLearner ? LOST_QUORUM : NEW_VOTER) ?? {
        kind: "join",
        id: own.id,
        members,
        ...change,
      }
    );
  }
  if (own === undefined) {
    const isLearner = members.filter((member) => member.isLearner).length < learnersMax;
    // A voter counts at once, so the others must be a quorum of the larger cluster.
    const needed = majorityOf(isLearner ? others : others + 1);
    return lacking(needed) ?? { kind: "add", isLearner, ...change };
  }
  if (own.isLearner && !isFutureVoter(own)) {
    return wait(`a learner does not rejoin: remove member ${formatId(own.id)}, and add it again`);
  }
  const needed = majorityOf(own.isLearner ? others : others + 1);
  // A lost quorum is reported first: waiting does not end it.
  const obstacle = lacking(needed) ?? waitForDisk(own.id, view);
  return obstacle ?? { kind: "remove", id: own.id, hasStarted: isStarted(own), ...change };
}

/**
 * Why the member that the cluster lists at this one's URLs may be another one. A matching URL proves
 * nothing: names resolve differently in two networks, and volumes get attached to the wrong machine.
 */
function strangerReason({ clusterId, own }: Agreement, view: StartupView): string | undefined {
  if (own === undefined) return undefined;
  const reports = view.peers
    .filter((peer) => peer.kind === "member")
    .filter((peer) => peer.clusterId === clusterId);
  const witness = reports.find(
    ({ memberId, connectedIds }) => memberId === own.id || connectedIds?.includes(own.id),
  );
  if (witness !== undefined) {
    return (
      `member ${formatId(own.id)}, which cluster ${formatId(clusterId)} lists at this member's peer URLs, ` +
      `still runs, as ${witness.urls.join()} reports: check the names in --initial-cluster, and which machine has which volume`
    );
  }
  // An initial ID is a hash of the token, so it proves more than the flags that the peers have today.
  if (view.initial === undefined || view.initial.ownId === own.id) return undefined;
  const tokens = reports.flatMap(({ hasSameToken }) => hasSameToken ?? []);
  if (tokens.length === 0 || tokens.includes(true)) return undefined;
  return (
    `the members of cluster ${formatId(clusterId)} have another --initial-cluster-token: check the names in ` +
    "--initial-cluster; if that is this member's cluster, set their token, or --initial-cluster-state=existing"
  );
}

/** Limits how often a member with a failing disk replaces itself. */
function waitForDisk(ownId: bigint, { local, unixSeconds }: StartupView): StartupStep | undefined {
  // A volume that is mounted again is not a failing disk.
  if (local.state === "intact") return undefined;
  const reason = rejoinLimit(ownId, local.rejoinedIds, unixSeconds);
  return reason === undefined ? undefined : wait(reason);
}

/** Why a member must not rejoin now, if it must not. */
export function rejoinLimit(
  ownId: bigint,
  rejoinedIds: readonly bigint[],
  unixSeconds: number,
): string | undefined {
  const isWithin = (seconds: number, id: bigint): boolean =>
    (secondsSinceJoining(id, unixSeconds) ?? seconds) < seconds;
  if (rejoinedIds.filter((id) => isWithin(DAY_SECONDS, id)).length >= REJOINS_PER_DAY_MAX) {
    return (
      `this member has rejoined ${REJOINS_PER_DAY_MAX} times within 24 hours: replace its disk; ` +
      "it rejoins when that time has passed, or when member/rejoined is deleted"
    );
  }
  if (!isWithin(REJOIN_INTERVAL_SECONDS, ownId)) return undefined;
  return (
    `this member has lost its data within ${REJOIN_INTERVAL_SECONDS} s of joining: check its disk; ` +
    "it rejoins when that time has passed"
  );
}

/** Whether a listed ID was added for this member, and no WAL has existed for it. */
function isUnusedId(own: Member, { local, initial }: StartupView, isMarked: boolean): boolean {
  // Initial and restored members have a name from the start, and vote before they publish it.
  if (isStarted(own) || own.name !== "" || own.id === local.identity?.memberId) return false;
  // So does a member that rejoined as a voter; it deletes its marker before it runs.
  const hasRejoinedAsVoter = !own.isLearner && isFutureVoter({ id: own.id, isLearner: true });
  const isAddedByOperator = initial === undefined && local.state === "empty";
  return isMarked || isAddedByOperator || !hasRejoinedAsVoter;
}
