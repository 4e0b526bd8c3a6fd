// SPDX-License-Identifier: Apache-2.0

import { expectThat } from "./failure.ts";
import { story, termAt } from "./story.ts";

const TTL_SECONDS = 10;

/**
 * A follower's renewal reaches a leader that does not know of its successor yet. The follower has the
 * later term. No seed has this order, since followers send renewals to the leader of their own term.
 */
export function lateRenewal(): Promise<void> {
  return story(3, async (cluster) => {
    const [old, next] = [await cluster.leader(), await cluster.follower()];
    await cluster.grant(1n, TTL_SECONDS);
    await cluster.run(1000);
    cluster.cut(old);
    await cluster.elect(next);
    const expiryMs = () => old.member?.leases.get(1n)?.expiryMs;
    const beforeMs = expiryMs();
    // The kind of a request, the number of the batch, and the lease.
    const batch = Buffer.from(BigInt64Array.of(1n, 7n, 1n).buffer).swap64();
    cluster.world.network.sendRenewals(next, old.id, batch, termAt(next));
    await cluster.run(50);
    expectThat(
      beforeMs !== undefined && expiryMs() === beforeMs,
      "leases are kept",
      () => "a former leader has renewed a lease after the election of its successor",
    );
    cluster.heal(old);
  });
}
