// SPDX-License-Identifier: Apache-2.0
//
// How restored members begin a new history (ADR 126).
//
// Two restores of one file have the same input, so nothing in it can tell them apart. Members that are restored
// separately share nothing else. They therefore agree at their first start, on a random cluster ID and on a
// revision that follows from the clock.
//
// For example, m0 and m1 are restored a second time, and m2 still runs the cluster of the first restore. That
// cluster lists both as started, so they do not join it. They are a quorum, so m0 chooses a history, and names
// the tickets of both directories in it. m1 finds its ticket there, and adopts it. m2 has another cluster ID now.

import { majorityOf } from "../../base/majority.ts";
import { revisionAfterRestore } from "../../base/revision-key.ts";
import {
  formatId,
  initialMemberId,
  isStarted,
  type Member,
  type Sha1,
} from "../membership/index.ts";

/** What a restored cluster begins with. */
export interface History {
  readonly clusterId: bigint;
  readonly revision: number;
  /** The directories that were waiting when it was chosen. */
  readonly tickets: readonly string[];
}

/** What a restored member tells its peers. */
export interface RestoreOffer {
  /** A digest of the restored data, the members and the flags. Only equal ones may form a cluster. */
  readonly state: string;
  /** The revision of that data, before any bump. */
  readonly stateRevision: number;
  /** Random, and different for each restored directory. */
  readonly ticket: string;
  /** The lowest revision with which this member would begin. */
  readonly revision: number;
  readonly chosen: History | undefined;
}

/** What a restore has left for the first start. */
export interface RestoredData extends Omit<RestoreOffer, "revision"> {
  /** The history in the files, which a release up to 0.11.0 would start. */
  readonly written: History;
  /** The highest revision that clients are known to have seen; undefined if the user has set the bump. */
  readonly seenRevision: number | undefined;
}

/** A member of the restored cluster that responds. */
export interface RestoredPeer {
  readonly id: bigint;
  readonly name: string;
  /** Undefined unless its directory was restored by a release that makes offers. */
  readonly offer: RestoreOffer | undefined;
  readonly running: { readonly clusterId: bigint; readonly members: readonly Member[] } | undefined;
}

export interface RestoreView {
  readonly ownId: bigint;
  readonly own: RestoredData;
  /** The size of the restored cluster. */
  readonly memberCount: number;
  readonly peers: readonly RestoredPeer[];
  readonly unixMs: number;
  readonly randomId: bigint;
}

export type RestoreStep =
  /** Record the history durably, and offer it from then on. */
  | { readonly kind: "choose"; readonly history: History }
  /** Write the history into the store and the WAL, and start. */
  | { readonly kind: "begin"; readonly history: History }
  /** `isUsual` if it only waits for the others to start. */
  | { readonly kind: "wait"; readonly reason: string; readonly isUsual: boolean };

export function offerOf(own: RestoredData, unixMs: number): RestoreOffer {
  const { state, stateRevision, ticket, chosen, seenRevision, written } = own;
  const revision =
    seenRevision === undefined ? written.revision : revisionAfterRestore(seenRevision, unixMs);
  return { state, stateRevision, ticket, revision, chosen };
}

/** The next step of a restored member that has never run. */
export function restoreStep(view: RestoreView): RestoreStep {
  const { own, peers, memberCount } = view;
  const quorum = majorityOf(memberCount);
  const open = peers
    .flatMap((peer) => historyOf(peer, own) ?? [])
    .filter((history) => !hasRunIn(history, view));
  if (own.chosen !== undefined && !hasRunIn(own.chosen, view)) {
    if (supportersOf(own.chosen, view).length + 1 >= quorum)
      return { kind: "begin", history: own.chosen };
  }
  // A quorum shows that this ID has not voted there. It also ends a tie between two members that have chosen.
  const serving = open.find((history) => runningIn(history, view).length >= quorum);
  if (serving !== undefined) return { kind: "choose", history: serving };
  if (own.chosen !== undefined) return waitStep(view);
  const inviting = open.find((history) => invites(history, view));
  if (inviting !== undefined) return { kind: "choose", history: inviting };
  return foundingStep(view, open) ?? waitStep(view);
}

/** The waiting member with the lowest ID chooses, once a quorum waits. */
function foundingStep(view: RestoreView, open: readonly History[]): RestoreStep | undefined {
  const { own, ownId, peers, memberCount, unixMs, randomId } = view;
  const invited = new Set(open.flatMap(({ tickets }) => tickets));
  const waiting = peers.filter(
    ({ offer }) =>
      offer?.state === own.state && offer.chosen === undefined && !invited.has(offer.ticket),
  );
  if (waiting.length + 1 < majorityOf(memberCount)) return undefined;
  if (waiting.some(({ id }) => id < ownId)) return undefined;
  const offers = [offerOf(own, unixMs), ...waiting.flatMap(({ offer }) => offer ?? [])];
  const revision = Math.max(...offers.map((offer) => offer.revision));
  const tickets = offers.map(({ ticket }) => ticket);
  return { kind: "choose", history: { clusterId: randomId, revision, tickets } };
}

/** The history that a peer has begun or chosen from this member's state. */
function historyOf({ offer, running }: RestoredPeer, own: RestoredData): History | undefined {
  if (offer?.state === own.state) return offer.chosen;
  return running?.clusterId === own.written.clusterId ? own.written : undefined;
}

function runningIn({ clusterId }: History, { peers }: RestoreView): (readonly Member[])[] {
  return peers.flatMap(({ running }) =>
    running?.clusterId === clusterId ? [running.members] : [],
  );
}

function supportersOf({ clusterId }: History, { peers }: RestoreView): RestoredPeer[] {
  return peers.filter(({ offer, running }) => (running ?? offer?.chosen)?.clusterId === clusterId);
}

/** Whether an earlier directory of this member has run there, whose votes this one lacks, or it was removed. */
function hasRunIn(history: History, view: RestoreView): boolean {
  return runningIn(history, view).some(
    (members) => !members.some((member) => member.id === view.ownId && !isStarted(member)),
  );
}

/** etcd and releases up to 0.11.0 start the written history, and know no tickets. */
function invites(history: History, view: RestoreView): boolean {
  if (history.clusterId !== view.own.written.clusterId)
    return history.tickets.includes(view.own.ticket);
  const lists = runningIn(history, view);
  return lists.length > 0 && !lists.flat().some(isStarted);
}

function waitStep(view: RestoreView): RestoreStep {
  const { memberCount } = view;
  const mistake = mistakeIn(view);
  const reason =
    `a restored cluster begins once ${majorityOf(memberCount)} of its ${memberCount} members have started from the same ` +
    "state: restore and start the others, or if they have all started, restore all of them again";
  return { kind: "wait", reason: mistake ?? reason, isUsual: mistake === undefined };
}

function mistakeIn({ own, peers, memberCount }: RestoreView): string | undefined {
  const quorum = majorityOf(memberCount);
  const names = (some: readonly RestoredPeer[]): string => some.map(({ name }) => name).join(", ");
  const clusters = Map.groupBy(peers, ({ running }) => running?.clusterId);
  for (const [clusterId, members] of clusters) {
    if (clusterId === undefined || members.length < quorum) continue;
    return (
      `cluster ${formatId(clusterId)} runs at ${names(members)}, and has other data, or has had this member before: ` +
      "restore those members too; to keep their data instead, move this data directory away, and start with --rejoin"
    );
  }
  const differing = peers.filter(
    ({ offer, running }) => running === undefined && (offer ?? own).state !== own.state,
  );
  if (differing.length === 0) return undefined;
  const revisions = differing.map(({ offer }) => (offer ?? own).stateRevision);
  return (
    `this member was restored to revision ${own.stateRevision}, and ${names(differing)} to another state ` +
    `(revision ${revisions.join(", ")}) or with other flags: stop all members, and restore one file on each, or run ` +
    `etcdx restore --config-file FILE --to ${Math.min(own.stateRevision, ...revisions)} on each, with the same initial-cluster`
  );
}

/**
 * The cluster ID that a restore writes. `source` identifies the restored state; without it the ID is etcd's,
 * which depends only on the members and the token.
 */
export function restoredClusterId(etcdId: bigint, source: string | undefined, sha1: Sha1): bigint {
  return source === undefined ? etcdId : initialMemberId([`${etcdId} `], source, sha1);
}

/** Whether two members may share a cluster. A member of etcd has no fingerprint, nor has one that was migrated or has joined. */
export function isSameFingerprint(one: string | undefined, other: string | undefined): boolean {
  return one === undefined || other === undefined || one === other;
}
