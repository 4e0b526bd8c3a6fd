// SPDX-License-Identifier: Apache-2.0

import { LeaseService } from "../../api/gen/etcdserverpb.ts";
import { RpcError } from "../../client/index.ts";
import { hasExpired } from "./restore-key.ts";
import { type Cluster, callOptions } from "./undo-request.ts";

/** More leases than this are looked up with one list, since each takes a round trip. */
export const SINGLE_LEASES_MAX = 32;

/** @param given may have a lease several times, and 0 for no lease */
export async function expiredAmong(
  cluster: Cluster,
  given: readonly bigint[],
): Promise<Set<bigint>> {
  const leases = [...new Set(given)].filter((lease) => lease !== 0n);
  const alive = leases.length > SINGLE_LEASES_MAX ? await allLeases(cluster) : undefined;
  if (alive !== undefined) return new Set(leases.filter((lease) => !alive.has(lease)));
  const expired = new Set<bigint>();
  for (const lease of leases)
    if (await hasExpired(cluster.client, lease, callOptions(cluster))) expired.add(lease);
  return expired;
}

/** Undefined if this user may not list them, or if the list is too long. */
async function allLeases(cluster: Cluster): Promise<Set<bigint> | undefined> {
  const options = { ...callOptions(cluster), repeatable: true, isOptional: true };
  try {
    const { leases } = await cluster.client.call(LeaseService.leaseLeases, {}, options);
    return new Set(leases.map(({ ID }) => ID));
  } catch (error) {
    if (error instanceof RpcError) return undefined;
    throw error;
  }
}
