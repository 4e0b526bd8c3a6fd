// SPDX-License-Identifier: Apache-2.0

import { LeaseService } from "../../api/gen/etcdserverpb.ts";
import type { Client } from "../../client/index.ts";
import { soon } from "./connect.ts";
import { ENDED_TTL, LEASE_LOOKUPS_MAX, LEASES_MAX, UNKNOWN_TTL } from "./limits.ts";
import { leasesOf, type Revision } from "./watch-batch.ts";

/** An event has only the ID of its lease, and a replay must grant that lease. */
export class LeaseTtls {
  readonly #granted = new Map<bigint, number>();

  /** Returns the TTL in seconds for the leases of these revisions. Never rejects. */
  async lookUp(client: Client, revisions: readonly Revision[]): Promise<(lease: bigint) => number> {
    const granted = this.#granted;
    if (granted.size > LEASES_MAX) granted.clear();
    const ids = new Set(revisions.flatMap(({ events }) => [...leasesOf(events)]));
    const unknown = [...ids].filter((id) => !granted.has(id));
    const ended = new Set<bigint>();
    const options = { ...soon(), repeatable: true };
    const work = async (): Promise<void> => {
      for (let ID = unknown.pop(); ID !== undefined; ID = unknown.pop()) {
        const { grantedTTL } = await client.call(LeaseService.leaseTimeToLive, { ID }, options);
        if (grantedTTL > 0) granted.set(ID, Number(grantedTTL));
        else ended.add(ID);
      }
    };
    await Promise.allSettled(
      Array.from({ length: Math.min(unknown.length, LEASE_LOOKUPS_MAX) }, work),
    );
    return (lease) => granted.get(lease) ?? (ended.has(lease) ? ENDED_TTL : UNKNOWN_TTL);
  }
}
