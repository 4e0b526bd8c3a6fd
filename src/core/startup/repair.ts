// SPDX-License-Identifier: Apache-2.0
//
// What a running member does about corruption that a read has found (ADR 54). It can go on, since
// it verifies each read. Stopping starts a rejoin, and helps only if that rejoin can finish: with one
// member of three down, it would end the quorum instead.

import { majorityOf } from "../../base/majority.ts";
import type { Member } from "../membership/index.ts";
import { areOthersQuorum, rejoinLimit } from "./rejoin.ts";

export interface RepairView {
  readonly ownId: bigint;
  /** 0 if there is none. */
  readonly leader: bigint;
  readonly members: readonly Member[];
  /** For each other member that has just responded, whether it has found corruption too. */
  readonly isCorrupt: ReadonlyMap<bigint, boolean>;
  readonly mayRejoin: boolean;
  /** Whether a majority has other keys, and the operator has not agreed yet to replace this member's. */
  readonly awaitsOperator: boolean;
  readonly rejoinedIds: readonly bigint[];
  readonly unixSeconds: number;
}

export type RepairStep =
  | { readonly kind: "stop" }
  | { readonly kind: "transfer"; readonly candidates: readonly bigint[] }
  | { readonly kind: "serve"; readonly reason: string };

export function repairStep(view: RepairView): RepairStep {
  const { ownId, leader, members, isCorrupt } = view;
  const candidates = members
    .filter(({ id, isLearner }) => !isLearner && isCorrupt.get(id) === false)
    .map(({ id }) => id);
  // Only the leader sends snapshots, and a corrupt one cannot.
  if (leader === ownId && candidates.length > 0) return { kind: "transfer", candidates };
  const reason = obstacle(view, candidates);
  return reason === undefined ? { kind: "stop" } : { kind: "serve", reason };
}

/** Whether clients lose nothing if they avoid this member: the intact others are a quorum. */
export function canOthersServe({ members, ownId, isCorrupt }: RepairView): boolean {
  const isIntact = (id: bigint): boolean => isCorrupt.get(id) === false;
  const voters = members.filter(({ isLearner }) => !isLearner);
  return (
    voters.filter(({ id }) => id !== ownId && isIntact(id)).length >= majorityOf(voters.length)
  );
}

function obstacle(view: RepairView, intact: readonly bigint[]): string | undefined {
  const { ownId, leader, members, isCorrupt } = view;
  if (members.length === 1) return "there is no other member";
  if (view.awaitsOperator) return "only the operator can say whose keys are right";
  if (!view.mayRejoin) return "the member runs without --rejoin";
  if (!areOthersQuorum(members, ownId, (id) => isCorrupt.has(id)))
    return "the other members are no quorum";
  if (!intact.includes(leader)) return "there is no leader with an intact store";
  return rejoinLimit(ownId, view.rejoinedIds, view.unixSeconds);
}
