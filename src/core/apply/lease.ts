// SPDX-License-Identifier: Apache-2.0

import type { LeaseCheckpointRequest, LeaseGrantRequest } from "../../api/gen/etcdserverpb.ts";
import type { Steps } from "../../base/steps.ts";
import type { Lessor } from "../lease/index.ts";
import type { MvccStore, WriteTxn } from "../mvcc/index.ts";
import {
  type ErrorResult,
  failed,
  type LeaseGrantResult,
  type LeaseRevokeResult,
} from "./result.ts";

/** From this cluster version on every member keeps checkpoints in the lease's row. */
const CHECKPOINTS_PERSIST_SINCE = [3, 6] as const;

export function grantLease(
  store: MvccStore,
  leases: Lessor,
  { ID, TTL }: LeaseGrantRequest,
  nowMs: number,
): LeaseGrantResult | ErrorResult {
  const lease = leases.grant(ID, TTL, nowMs);
  if (typeof lease === "string") return failed(lease);
  const { id, ttl } = lease;
  return { kind: "leaseGrant", id, ttl, storeRevision: store.currentRevision };
}

/**
 * Ends a lease and deletes its keys in byte order, all in one revision; without keys there is no
 * new revision.
 */
export function* revokeLease(
  store: MvccStore,
  leases: Lessor,
  id: bigint,
  keysPerStep: number,
  end: (txn: WriteTxn) => void,
): Steps<LeaseRevokeResult | ErrorResult> {
  if (!leases.has(id)) return failed("leaseNotFound");
  const txn = store.write();
  const keys = yield* txn.deleteKeysOf(id, keysPerStep);
  end(txn);
  leases.revoke(id);
  const result = { kind: "leaseRevoke", storeRevision: store.currentRevision } as const;
  return keys.count === 0 ? result : { ...result, keys };
}

export function checkpointLeases(
  leases: Lessor,
  { checkpoints }: LeaseCheckpointRequest,
  nowMs: number,
  clusterVersion: string | undefined,
): void {
  const persist = persistsCheckpoints(clusterVersion);
  for (const { ID, remainingTTL } of checkpoints) {
    leases.checkpoint({ id: ID, remainingTtl: remainingTTL }, nowMs, persist);
  }
}

function persistsCheckpoints(clusterVersion: string | undefined): boolean {
  const [major = 0, minor = 0] = (clusterVersion ?? "").split(".").map(Number);
  const [sinceMajor, sinceMinor] = CHECKPOINTS_PERSIST_SINCE;
  return major > sinceMajor || (major === sinceMajor && minor >= sinceMinor);
}
