// SPDX-License-Identifier: Apache-2.0
/**
 * The decisions of a start and of automatic recovery. `nextStartStep` chooses each step of a start. While
 * that step is to ask the peers, `startupStep` decides whether the member resumes, bootstraps, rejoins or
 * waits. Before all that, `restoreStep` lets restored members agree on a new history.
 *
 * Invariants: ADR 27, 47 and 126. `test/sim/startup` explores these functions exhaustively.
 *
 * Not here: collecting the evidence (`server/peers/rejoining`, `server/bootstrap/local-data`), moving
 * files (`server/bootstrap/rejoin`), promotion (`core/membership/future-voter`).
 */

export {
  type AppliedPosition,
  commonPoint,
  differenceOf,
  type PeerResult,
  type PositionReport,
  type Sample,
  type Verdict,
  verdictOf,
} from "./comparison.ts";
export { joinMistake } from "./join-mistake.ts";
export { areOthersQuorum, REJOIN_INTERVAL_SECONDS, REJOINS_PER_DAY_MAX } from "./rejoin.ts";
export {
  canOthersServe,
  type RepairView,
  repairStep,
} from "./repair.ts";
export {
  compareEnds,
  type EntryId,
  endOf,
  hasAllCommitted,
  planRepair,
  type RepairPlan,
} from "./repair-plan.ts";
export {
  type History,
  isSameFingerprint,
  offerOf,
  type RestoredData,
  type RestoredPeer,
  type RestoreOffer,
  type RestoreStep,
  restoredClusterId,
  restoreStep,
} from "./restore.ts";
export {
  type DataFault,
  type KnownCorruption,
  nextStartStep,
  type StartOutcome,
  type StartStep,
  type StartView,
} from "./start-step.ts";
export { isReplaced, startupStep } from "./startup.ts";
export type {
  InitialCluster,
  LocalData,
  PeerReport,
  StartMarkers,
  StartupStep,
} from "./startup-view.ts";
export { needsWholeCheck } from "./store-check.ts";
