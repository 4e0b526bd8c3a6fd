// SPDX-License-Identifier: Apache-2.0

import { META_KEYS } from "../../api/storage-schema.ts";
import { openMemoryBackend } from "../../core/backend/index.ts";
import {
  ClusterMembership,
  decodeMember,
  formatId,
  type Member,
} from "../../core/membership/index.ts";
import { ConfChangeType } from "../../core/raft/index.ts";
import { decodeConfState, memberChangeOf } from "../../core/replica/index.ts";
import { type Findings, REMEDY_RESTORE } from "../finding.ts";
import type { KnownSnapshot } from "../wal/snapshots.ts";
import type { WalSurvey } from "../wal/survey.ts";
import type { StorePosition } from "./check-position.ts";
import type { StoreRows } from "./check-store.ts";

interface Sources {
  readonly store: StoreRows;
  readonly place: StorePosition;
  readonly survey: WalSurvey | undefined;
  readonly newest: KnownSnapshot | undefined;
}

/** Compares the members in the store, in raft's configuration there, and in the WAL. */
export async function checkMembers(sources: Sources, findings: Findings): Promise<void> {
  const { store, place, survey, newest } = sources;
  const stored = readMembers(store, findings);
  // Members of 3.4 and 3.5 keep the membership in the .snap file; their rows may be out of date.
  const isOwn = store.lmdb !== undefined;
  if (stored === undefined || !(isOwn || place.storageVersion !== "")) return;
  // A restored snapshot keeps the old cluster's configuration until its first change.
  const from = newest?.index ?? 0;
  const isCurrent = survey?.log.changes.some(
    ({ index }) => index > from && index <= place.consistentIndex,
  );
  if (isCurrent === true) compareConfState(store, stored, findings);
  const own = survey?.log.metadata?.member;
  const isKnown = own === undefined || stored.members.has(own) || stored.removed.has(own);
  if (!isKnown && survey !== undefined && isDue(own, survey, from, place.consistentIndex)) {
    const problem = `it lacks member ${formatId(own)}, to which the WAL belongs`;
    findings.error(
      store.path,
      problem,
      `the store and the WAL are from different members: ${REMEDY_RESTORE}`,
    );
  }
  if (survey?.isWhole !== true) return;
  const logged = await membersByLog(survey, newest, place.consistentIndex);
  if (logged !== undefined) compareMembers(store.path, stored.members, logged, findings);
}

/**
 * Whether a store that has applied everything up to `applied` must have a member. A recent one may
 * not have applied its own addition yet.
 */
function isDue(id: bigint, { log }: WalSurvey, snapshot: number, applied: number): boolean {
  const added = log.changes.find(({ change }) => {
    return change?.nodeId === id && change.type !== ConfChangeType.removeNode;
  });
  if (added !== undefined) return added.index <= applied;
  return snapshot > 0 || (log.firstIndex ?? 1) > 1;
}

interface Stored {
  readonly members: ReadonlyMap<bigint, Member>;
  readonly removed: ReadonlySet<bigint>;
}

function readMembers(store: StoreRows, findings: Findings): Stored | undefined {
  const members = new Map<bigint, Member>();
  const removed = new Set<bigint>();
  const decoder = new TextDecoder();
  const { path } = store;
  let isReadable = true;
  const wrong = (problem: string): void => {
    isReadable = false;
    findings.error(path, problem, REMEDY_RESTORE);
  };
  store.each("members", (key, value) => {
    const name = decoder.decode(key);
    try {
      const member = decodeMember(decoder.decode(value));
      if (formatId(member.id) !== name) {
        wrong(`members/${name} has the ID of member ${formatId(member.id)}`);
      }
      members.set(member.id, member);
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
      wrong(`members/${name} is invalid`);
    }
    return undefined;
  });
  store.each("members_removed", (key) => {
    const name = decoder.decode(key);
    if (/^[0-9a-f]{1,16}$/.test(name)) removed.add(BigInt(`0x${name}`));
    else wrong("members_removed has a row without a valid member ID");
    return undefined;
  });
  for (const id of members.keys()) {
    if (removed.has(id)) wrong(`member ${formatId(id)} is listed as both present and removed`);
  }
  return isReadable ? { members, removed } : undefined;
}

function compareConfState(store: StoreRows, { members }: Stored, findings: Findings): void {
  const row = store.get("meta", META_KEYS.confState);
  if (row === undefined) return;
  const { voters, learners, votersOutgoing, learnersNext } = decodeConfState(row);
  const counted = new Set([...voters, ...learners, ...votersOutgoing, ...learnersNext]);
  const both = new Set([...counted, ...members.keys()]);
  for (const id of both) {
    const name = formatId(id);
    if (counted.has(id) && members.has(id)) continue;
    const problem = counted.has(id)
      ? `member ${name} is in the raft configuration, but not in the member list`
      : `member ${name} is in the member list, but not in the raft configuration`;
    findings.error(store.path, `${problem} (meta/confState)`, REMEDY_RESTORE);
  }
}

/**
 * The membership at an entry according to the WAL; undefined if the WAL starts too late, or has
 * joint changes.
 */
async function membersByLog(
  { log }: WalSurvey,
  newest: KnownSnapshot | undefined,
  index: number,
): Promise<ReadonlyMap<bigint, Member> | undefined> {
  const start = newest !== undefined && newest.index <= index ? newest : undefined;
  if (start !== undefined && start.membership === undefined) return undefined;
  const from = start?.index ?? 0;
  if ((log.firstIndex ?? 1) > from + 1 || index > log.lastIndex) return undefined;
  const changes = log.changes.filter((made) => made.index > from && made.index <= index);
  if (changes.some(({ change }) => change === undefined)) return undefined;
  const backend = openMemoryBackend();
  try {
    const membership = new ClusterMembership(backend);
    for (const member of start?.membership?.members ?? []) {
      membership.change({ kind: "add", member });
    }
    for (const id of start?.membership?.removedIds ?? []) membership.rememberRemoved(id);
    for (const { change } of changes) {
      if (change === undefined) continue;
      const made = memberChangeOf(change);
      if (membership.check(made) === undefined) membership.change(made);
    }
    return new Map(membership.members().map((member) => [member.id, member]));
  } finally {
    await backend.close();
  }
}

function compareMembers(
  path: string,
  stored: ReadonlyMap<bigint, Member>,
  logged: ReadonlyMap<bigint, Member>,
  findings: Findings,
): void {
  for (const id of new Set([...stored.keys(), ...logged.keys()])) {
    const difference = differenceOf(stored.get(id), logged.get(id));
    if (difference === undefined) continue;
    findings.error(path, `member ${formatId(id)} ${difference}`, REMEDY_RESTORE);
  }
}

function differenceOf(stored: Member | undefined, logged: Member | undefined): string | undefined {
  if (stored === undefined) return "was added in the WAL, but is missing from the store";
  if (logged === undefined) return "is in the store, but not a member according to the WAL";
  if (stored.isLearner !== logged.isLearner) {
    return (
      `is ${stored.isLearner ? "a learner" : "a voting member"} in the store, but not in the ` +
      "WAL"
    );
  }
  const [ours, theirs] = [stored, logged].map(({ peerUrls }) => peerUrls.toSorted().join(","));
  return ours === theirs
    ? undefined
    : `has peer URLs ${ours} in the store, but ${theirs} in the WAL`;
}
