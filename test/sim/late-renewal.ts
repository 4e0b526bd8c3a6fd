// SPDX-License-Identifier: Apache-2.0

import { expectThat } from "./failure.ts";
import type { Machine } from "./machine.ts";
import { type Cluster, story, termAt } from "./story.ts";

const TTL_SECONDS = 10;

/** Whether `to` renews lease 1 when `from` forwards a renewal with its term. */
export async function renews(cluster: Cluster, from: Machine, to: Machine): Promise<boolean> {
  const expiryMs = () => to.member?.leases.get(1n)?.expiryMs;
  const beforeMs = expiryMs();
  expectThat(beforeMs !== undefined, "leases are kept", () => "the lease is missing");
  // The kind of a request, the number of the batch, and the lease.
  const batch = Buffer.from(BigInt64Array.of(1n, 7n, 1n).buffer).swap64();
  cluster.world.network.sendRenewals(from, to.id, batch, termAt(from));
  await cluster.run(50);
  return expiryMs() !== beforeMs;
}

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
    expectThat(
      !(await renews(cluster, next, old)),
      "leases are kept",
      () => "a former leader has renewed a lease after the election of its successor",
    );
    cluster.heal(old);
  });
}
