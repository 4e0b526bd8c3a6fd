// SPDX-License-Identifier: Apache-2.0
/**
 * Leases. A key that is put with a lease is deleted when the lease is revoked, and a lease that is
 * not kept alive is revoked when it expires.
 *
 * Replicated state: a lease's ID and time to live and, if checkpoints are enabled, its remaining
 * time at the last checkpoint. That is its row in the table `lease` (8 bytes ID, big-endian, to a
 * `leasepb.Lease`), the same on every member. The key space lists a lease's keys
 * (`MvccStore.keysOfLease`), so opening reads the leases and no keys.
 *
 * Local state: time. Only the leader measures it. A new leader (`promote`) restarts every lease's
 * remaining time, plus one election timeout, and spreads the expiries; a member that stops leading
 * (`demote`) lets none expire. Expiry never changes state by itself: the leader proposes a revoke.
 * Renewals do not go through the log.
 *
 * Invariants: a lease never expires early. Time in which the leader could not serve renewals
 * (`ServingClock`) delays its expiry, by at most an election timeout of serving time. While the
 * member leads, each lease has one entry in the expiry queue, so that a check costs nothing per live lease.
 *
 * Limits: `EXPIRED_PER_INTERVAL_MAX` per `EXPIRY_INTERVAL_MS`, `REVOKES_IN_FLIGHT_MAX` proposals at
 * once, `REVOKES_WAITING_MAX` waiting (then none are added until there is space),
 * `PROMOTED_EXPIRIES_PER_SECOND` after a change of leader, `CHECKPOINT_BATCH_MAX` leases per
 * checkpoint.
 *
 * Not here: deleting the keys of a revoked lease (`core/apply`), proposing and waiting
 * (`server/jobs`), checking that the leader still leads (`server/grpc`).
 */
export type { LeaseRefusal } from "./errors.ts";
export { EXPIRY_INTERVAL_MS, Lessor, minTtlSeconds } from "./lessor.ts";
export { Revocations } from "./revocations.ts";
