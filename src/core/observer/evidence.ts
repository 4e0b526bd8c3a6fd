// SPDX-License-Identifier: Apache-2.0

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

const VOTERS_MAX = 100;

/** The format of `member/observer-evidence`. Times are Unix milliseconds. */
export const evidenceShape = object({
  format: oneOf(1),
  comparisons: object({ equal: number, different: number, not_made: number }),
  /** The revision of the last compaction that was counted. */
  comparedRevision: number,
  /** The revision of the last Raft snapshot. The observer has not computed the revisions up to it. */
  copiedRevision: number,
  /** From the first start or the last difference, to the last equal comparison; shifted by `equalAfterGap`. */
  equal: object({ sinceMs: number, untilMs: number, revisions: number }),
  /** The revision of the last comparison, if it was equal and no Raft snapshot has followed. */
  equalRevision: optional(number),
  /** When the observer last discarded a write of API v2. */
  v2WriteMs: optional(number),
  /** The result of the last comparison that was made. */
  differs: bool,
  oddVoters: list(text, VOTERS_MAX),
  peakBytes: object({ memory: number, disk: number }),
});

export type Evidence = TypeOf<typeof evidenceShape>;

export interface Comparison {
  readonly result: keyof Evidence["comparisons"];
  /** The names of the voters that differ from the other voters. */
  readonly oddVoters: readonly string[];
}

export function newEvidence(nowMs: number): Evidence {
  return {
    format: 1,
    comparisons: { equal: 0, different: 0, not_made: 0 },
    comparedRevision: 0,
    copiedRevision: 0,
    equal: { sinceMs: nowMs, untilMs: nowMs, revisions: 0 },
    equalRevision: undefined,
    v2WriteMs: undefined,
    differs: false,
    oddVoters: [],
    peakBytes: { memory: 0, disk: 0 },
  };
}

/** Compares with the hash of the most voters. The observer's own hash only breaks a tie. */
export function compareHashes(
  own: number | undefined,
  voters: readonly { readonly name: string; readonly hash: number }[],
): Comparison {
  const votes = (hash: number): number =>
    voters.filter((voter) => voter.hash === hash).length + (hash === own ? 0.5 : 0);
  const [common] = voters.map(({ hash }) => hash).sort((a, b) => votes(b) - votes(a));
  if (common === undefined) return { result: "not_made", oddVoters: [] };
  const oddVoters = voters.filter(({ hash }) => hash !== common).map(({ name }) => name);
  return { result: common === own ? "equal" : "different", oddVoters };
}

/** Leaves out the time since the last equal comparison, whose revisions will not be compared. */
export function equalAfterGap({ equal }: Evidence, nowMs: number): Evidence["equal"] {
  return { ...equal, sinceMs: nowMs - (equal.untilMs - equal.sinceMs), untilMs: nowMs };
}

export function withComparison(
  before: Evidence,
  { result, oddVoters }: Comparison,
  revision: number,
  nowMs: number,
): Evidence {
  const comparisons = { ...before.comparisons, [result]: before.comparisons[result] + 1 };
  const counted = {
    ...before,
    comparisons,
    equalRevision: result === "equal" ? revision : undefined,
    comparedRevision: Math.max(revision, before.comparedRevision),
  };
  if (result === "not_made") return { ...counted, equal: equalAfterGap(before, nowMs) };
  const computed = Math.max(revision - Math.max(before.comparedRevision, before.copiedRevision), 0);
  const differs = result === "different";
  const equal = differs
    ? newEvidence(nowMs).equal
    : { ...before.equal, untilMs: nowMs, revisions: before.equal.revisions + computed };
  return { ...counted, equal, differs, oddVoters };
}
