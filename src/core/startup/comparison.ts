// SPDX-License-Identifier: Apache-2.0
//
// Whether a member has the same log and keys as the others, from positions that cost no scan (ADR 127).
//
// For example, a member has applied entry 40, which left it at revision 30. A peer at entry 40 and revision
// 32 has other keys. So has a peer at entry 50 whose revision 30 was another write. A peer whose entry 40
// is another request has another log, and its keys say nothing about this member's.

import { majorityOf } from "../../base/majority.ts";

/** The last entry that a member has applied, and its revision after that entry. */
export interface AppliedPosition {
  readonly index: number;
  /** 0 if it is unknown. */
  readonly term: number;
  readonly revision: number;
}

/** Checksums of one entry and of one revision's first write. Each is undefined once it is compacted. */
export interface Sample {
  readonly entry?: number | undefined;
  readonly write?: number | undefined;
}

/** A member's response to a position. Its sample is from `commonPoint` of the two positions. */
export interface PositionReport extends AppliedPosition, Sample {
  readonly isLeader: boolean;
  /** Whether its start is complete. */
  readonly isServing: boolean;
  /** Whether it knows that a majority has other keys. It then has no vote on those of others. */
  readonly isContradicted: boolean;
}

/** The last entry and the last revision that both members have reached. */
export function commonPoint(
  one: Pick<AppliedPosition, "index" | "revision">,
  other: Pick<AppliedPosition, "index" | "revision">,
): Pick<AppliedPosition, "index" | "revision"> {
  return {
    index: Math.min(one.index, other.index),
    revision: Math.min(one.revision, other.revision),
  };
}

/** What proves that two members differ, if anything does. Both samples are from their `commonPoint`. */
export function differenceOf(
  own: AppliedPosition & Sample,
  peer: AppliedPosition & Sample,
): "log" | "keys" | undefined {
  const differs = (field: keyof Sample): boolean =>
    own[field] !== undefined && peer[field] !== undefined && own[field] !== peer[field];
  const [earlier, later] = own.index <= peer.index ? [own, peer] : [peer, own];
  // A member that has just joined has none of the keys with which its cluster was restored.
  if (earlier.index === 0) return undefined;
  const entries = later.index - earlier.index;
  const hasTerms = earlier.term > 0 && later.term > 0;
  const isOtherTerm = entries === 0 ? earlier.term !== later.term : earlier.term > later.term;
  if (differs("entry") || (hasTerms && isOtherTerm)) return "log";
  // An entry adds at most one revision.
  const revisions = later.revision - earlier.revision;
  return differs("write") || revisions < 0 || revisions > entries ? "keys" : undefined;
}

/**
 * - `confirmed`: a majority of the voters, with this one, have its keys.
 * - `contradicted`: a majority agree on other keys.
 * - `disputed`: a voter has other keys, and neither side has a majority.
 * - `unknown`: too few voters could be compared, and none of them differs.
 */
export type Verdict = "confirmed" | "contradicted" | "disputed" | "unknown";

/** `same`, or a number that is equal for peers with the same other keys; undefined without a comparison. */
export type PeerResult = "same" | number | undefined;

/** @param others a result for each other voter */
export function verdictOf(others: readonly PeerResult[]): Verdict {
  const majority = majorityOf(others.length + 1);
  const count = (result: PeerResult): number => others.filter((each) => each === result).length;
  if (count("same") + 1 >= majority) return "confirmed";
  const differing = others.filter((each) => typeof each === "number");
  if (differing.some((each) => count(each) >= majority)) return "contradicted";
  return differing.length > 0 ? "disputed" : "unknown";
}
