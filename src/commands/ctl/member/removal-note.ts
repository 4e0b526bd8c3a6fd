// SPDX-License-Identifier: Apache-2.0
//
// etcd tells nobody whether an unknown member ID was removed or mistyped. So that an interrupted
// replacement can go on, from any machine, a lease without keys remembers the removed member.

import { LeaseService } from "../../../api/gen/etcdserverpb.ts";
import type { CallOptions, Client } from "../../../client/index.ts";

const WEEK_SECONDS = 7 * 24 * 3600;

/** Not vital: a cluster with an alarm grants no leases, but must get rid of the member. */
export async function noteRemoval(client: Client, id: bigint, options: CallOptions): Promise<void> {
  const request = { ID: leaseOf(id), TTL: WEEK_SECONDS };
  await client.call(LeaseService.leaseGrant, request, options).catch(() => {});
}

export async function isRemovalNoted(
  client: Client,
  id: bigint,
  options: CallOptions,
): Promise<boolean> {
  const request = { ID: leaseOf(id) };
  const { TTL } = await client.call(LeaseService.leaseTimeToLive, request, {
    ...options,
    repeatable: true,
  });
  return TTL > 0;
}

/** Without this the lease ends by itself. */
export async function dropNote(client: Client, id: bigint, options: CallOptions): Promise<void> {
  await client.call(LeaseService.leaseRevoke, { ID: leaseOf(id) }, options).catch(() => {});
}

/** Lease IDs are positive and have 63 bits. */
function leaseOf(id: bigint): bigint {
  return BigInt.asUintN(63, id);
}
