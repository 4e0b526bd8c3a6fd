// SPDX-License-Identifier: Apache-2.0
/**
 * What an observer concludes from hashes, reads and its archive, and how long it waits (ADR 77).
 *
 * Not here: its part in Raft (`core/replica/observer-rules.ts`), and asking the voters (`server/assembly/observer`).
 */

export {
  type Comparison,
  compareHashes,
  type Evidence,
  equalAfterGap,
  evidenceShape,
  newEvidence,
  withComparison,
} from "./evidence.ts";
export * from "./limits.ts";
export { RestorableTime } from "./restorable-time.ts";
