// SPDX-License-Identifier: Apache-2.0
/**
 * The loop around a replica, and its I/O. `ReplicaLoop` collects what arrives in an iteration, lets
 * `core/replica` work, and carries out its effects in order. `Member` adds log, store, compactions
 * and snapshots. Services see both as a `ReplicaHandle`.
 *
 * Invariants:
 * - Effects are carried out in their order; a response is sent only after the append before it is
 *   durable.
 * - The store is committed in larger steps than the WAL, which is released only up to what the
 *   store holds safely.
 * - Long work (compactions, long reads, hashes) runs in slices, so that heartbeats go
 *   out.
 * - A disk error is fatal to the member.
 *
 * Not here: decisions (`core/replica`), responses and their errors (`server/grpc`), connections
 * between members (`server/peers`), jobs with timers (`server/jobs`).
 */
export { BackendQuota } from "./backend-quota.ts";
export { catchUp } from "./catch-up.ts";
export type { CompactionObserver } from "./compaction-work.ts";
export { describeRequest } from "./describe-request.ts";
export type { DiskStall } from "./disk-stall.ts";
export { withEarlyRejection } from "./early-rejection.ts";
export type { ReplicaLoop } from "./loop.ts";
export { type DiskObserver, Member } from "./member.ts";
export { proposeOwn } from "./publish.ts";
export type { QuotaGate } from "./quota-gate.ts";
export type {
  PreparedRequest,
  ProposalWaiter,
  ReadWaiter,
  RedirectableCall,
  Refusal,
  ReplicaHandle,
  WaitingProposal,
} from "./replica-handle.ts";
export { Slices, type Step } from "./slices.ts";
export { snapshotFiles } from "./snapshot-files.ts";
export type { SnapshotDependencies } from "./snapshot-work.ts";
export { DISPUTED_TEXT, type StoreHealth } from "./store-health.ts";
export { type Role, type Turn, TurnTimes } from "./turn-times.ts";
export { type SendingObserver, WatchFanout } from "./watch-fanout.ts";
