// SPDX-License-Identifier: Apache-2.0
//
// etcd 3.5 and 3.6 apply some entries that we reject, such as a transaction that puts a key and reads
// a compacted revision. The members would then have different data. So beside those versions, a
// request that would fail gets its error without an entry (ADR 76).

import { NOBODY, type Rejections } from "../../core/apply/index.ts";
import { CorruptionError } from "../../core/backend/index.ts";
import { type ClusterMembership, mayHaveOlderMembers } from "../../core/membership/index.ts";
import type { PreparedRequest, ProposalWaiter, ReplicaHandle } from "./replica-handle.ts";
import type { Slices } from "./slices.ts";

export interface EarlyRejectionOptions {
  readonly replica: ReplicaHandle;
  readonly rejections: Rejections;
  readonly membership: Pick<ClusterMembership, "clusterVersion">;
  readonly slices: Pick<Slices, "run">;
}

/** The replica for the services whose requests need the check. */
export function withEarlyRejection(options: EarlyRejectionOptions): ReplicaHandle {
  const { replica } = options;
  const { clusterId, memberId, store, leases } = replica;
  return {
    clusterId,
    memberId,
    store,
    leases,
    newId: replica.newId.bind(replica),
    status: replica.status.bind(replica),
    prepare: replica.prepare.bind(replica),
    ownCaller: replica.ownCaller.bind(replica),
    proposeAsLeader: replica.proposeAsLeader.bind(replica),
    read: replica.read.bind(replica),
    whenCompacted: replica.whenCompacted.bind(replica),
    propose: (prepared, waiter) => {
      if (!needsCheck(options, prepared)) return replica.propose(prepared, waiter);
      if (waiter.cannotWait === true) return waiter.unserved("dropped");
      // The decision must see all acknowledged writes, grants and compactions.
      replica.read({
        serve: () => rejectOrPropose(options, prepared, waiter),
        unserved: (reason) => waiter.unserved(reason),
      });
    },
  };
}

function needsCheck(
  { membership, rejections }: EarlyRejectionOptions,
  { request, caller = NOBODY }: PreparedRequest,
): boolean {
  try {
    return mayHaveOlderMembers(membership.clusterVersion) && rejections.concern(request, caller);
  } catch (error) {
    // The check meets the page again, and fails only this request.
    if (error instanceof CorruptionError) return true;
    throw error;
  }
}

function rejectOrPropose(
  { replica, rejections, slices }: EarlyRejectionOptions,
  prepared: PreparedRequest,
  waiter: ProposalWaiter,
): void {
  const steps = rejections.predict(prepared.request, prepared.caller ?? NOBODY);
  const step = (): boolean => {
    const { done, value: error } = steps.next();
    if (done !== true) return false;
    if (error !== undefined) waiter.applied({ kind: "error", error });
    else if (waiter.isGone === true || waiter.isUnwanted === true) waiter.unserved("dropped");
    else replica.propose(prepared, waiter);
    return true;
  };
  if (!slices.run(step, "", () => waiter.unserved("unreadable")))
    waiter.unserved("tooManyRequests");
}
