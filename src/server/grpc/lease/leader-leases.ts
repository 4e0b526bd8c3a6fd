// SPDX-License-Identifier: Apache-2.0

import type { LeaseTimeToLiveResponse } from "../../../api/gen/etcdserverpb.ts";
import type { RpcError } from "../../../api/rpc-errors.ts";
import type { ReplicaHandle } from "../../replica/index.ts";

/** The leader's answer about a lease, or why there is none. */
export type LeaseAnswer<T> =
  | { readonly kind: "answer"; readonly answer: T }
  | { readonly kind: "refused"; readonly error: RpcError };

/** The leases at another member that leads: only a leader measures their time. */
export interface LeaderLeases {
  /** The lease's new remaining seconds; 0 if it does not exist. */
  renew(id: bigint): Promise<LeaseAnswer<number>>;
  /** Undefined if there is no such lease. */
  timeToLive(id: bigint, keys: boolean): Promise<LeaseAnswer<LeaseTimeToLiveResponse | undefined>>;
}

/** Whether this member answers requests about leases itself. */
export function answersForLeases(replica: ReplicaHandle): boolean {
  return replica.leases.isPrimary || replica.status().isLeader;
}
