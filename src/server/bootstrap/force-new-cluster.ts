// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../base/contracts/logger.ts";
import type { Backend } from "../../core/backend/index.ts";
import { ClusterMembership, formatId, type MemberChange } from "../../core/membership/index.ts";
import {
  decodeConfChange,
  type Entry,
  EntryType,
  encodeConfChange,
  encoded,
} from "../../core/raft/index.ts";
import { confChangeOf, memberChangeOf } from "../../core/replica/index.ts";
import { decodeMetadata } from "../../member/index.ts";
import { DataDirError } from "./data-dir.ts";
import type { OpenedLog } from "./member-state.ts";

const CALLER = "bootstrap/force-new-cluster.ts";

/**
 * Appends changes to the WAL that leave this member alone in its cluster, for one that has lost the
 * others permanently. Uncommitted entries are dropped, since the others may have decided otherwise.
 * With `followerCommit` they stay: a follower may have acknowledged them to its clients.
 */
export function forceNewCluster(
  opened: OpenedLog,
  backend: Backend,
  { logger, followerCommit }: { readonly logger: Logger; readonly followerCommit?: boolean },
): OpenedLog {
  const { wal, hardState, start } = opened;
  const { consistentIndex } = backend.boundary;
  const { memberId } = decodeMetadata(opened.metadata);
  const known = Math.max(hardState.commit, start.index, consistentIndex);
  const commit = followerCommit === true ? lastKeptIndex(opened, known, memberId) : known;
  const committed = opened.entries.filter(({ index }) => index <= commit);
  const later = committed.filter(({ index }) => index > consistentIndex);
  const changes = changesToBeAlone(memberId, learnersById(backend, later));
  const entries = changes.map((change, position): Entry => {
    const data = encoded(encodeConfChange, confChangeOf(0n, change));
    const index = commit + 1 + position;
    return { type: EntryType.confChange, term: hardState.term, index, data };
  });
  const forced = { ...hardState, commit: commit + entries.length };
  wal.append(forced, entries);
  wal.syncNow();
  logger.log("info", CALLER, "forcing restart member", {
    "local-member-id": formatId(memberId),
    "wal-commit-index": hardState.commit,
    "commit-index": forced.commit,
    "discarded-entries": opened.entries.length - committed.length,
    "removed-members": changes.filter(({ kind }) => kind === "remove").length,
  });
  if (committed.length < opened.entries.length) {
    logger.log("warn", CALLER, "discarded entries whose writes may have been acknowledged", {
      "next-step": `check your clients' writes after entry ${commit}; if the cluster had other members, util recover on their directories keeps such entries`,
    });
  }
  logger.log("warn", CALLER, "--force-new-cluster removes all other members at each start", {
    "next-step": "remove the flag before the next start, then add members",
  });
  return { ...opened, hardState: forced, entries: [...committed, ...entries] };
}

/** The end of the WAL, or the entry before the first uncommitted one that the member cannot apply. */
function lastKeptIndex({ entries, hardState }: OpenedLog, commit: number, own: bigint): number {
  const removesMember = ({ type, data }: Entry): boolean => {
    if (type !== EntryType.confChange) return false;
    const change = memberChangeOf(decodeConfChange(data));
    return change.kind === "remove" && change.id === own;
  };
  const uncommitted = entries.filter(({ index }) => index > commit);
  // A crash can separate an entry from the record of its term. Such an entry was never synced.
  const end = uncommitted.findIndex((entry) => entry.term > hardState.term || removesMember(entry));
  return commit + (end === -1 ? uncommitted.length : end);
}

/** The members, voters and learners, after these entries are applied. */
function learnersById(backend: Backend, entries: readonly Entry[]): Map<bigint, boolean> {
  const members = new ClusterMembership(backend).members();
  const learners = new Map(members.map(({ id, isLearner }) => [id, isLearner]));
  for (const { type, data } of entries) {
    if (type !== EntryType.confChange) continue;
    const change = memberChangeOf(decodeConfChange(data));
    if (change.kind === "add") learners.set(change.member.id, change.member.isLearner);
    else if (change.kind === "promote") learners.set(change.id, false);
    else if (change.kind === "remove") learners.delete(change.id);
  }
  return learners;
}

/** There must always be a voter, so this member becomes one before the others are removed. */
function changesToBeAlone(own: bigint, learners: ReadonlyMap<bigint, boolean>): MemberChange[] {
  const isLearner = learners.get(own);
  if (isLearner === undefined) {
    throw new DataDirError(
      `--force-new-cluster: member ${formatId(own)} is not part of its cluster: it was ` +
        "removed, or never joined; create a new cluster with etcdutl snapshot restore",
    );
  }
  const others = [...learners.keys()].filter((id) => id !== own).sort((a, b) => (a < b ? -1 : 1));
  return [
    ...(isLearner ? [{ kind: "promote", id: own } as const] : []),
    ...others.map((id) => ({ kind: "remove", id }) as const),
  ];
}
