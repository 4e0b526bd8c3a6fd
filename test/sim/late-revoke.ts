// SPDX-License-Identifier: Apache-2.0

import { createMessage, MessageType } from "../../src/core/raft/index.ts";
import { expectThat } from "./failure.ts";
import { story, termAt } from "./story.ts";

const TTL_SECONDS = 10;

/**
 * A lease expires at a leader that has just been replaced. The leader learns of its successor after it
 * has decided to revoke the lease, and before its next turn. Few seeds have that order.
 */
export function lateRevoke(): Promise<void> {
  return story(3, async (cluster) => {
    const [old, next] = [await cluster.leader(), await cluster.follower()];
    await cluster.grant(1n, TTL_SECONDS);
    await cluster.run(TTL_SECONDS * 1000 - 200);
    cluster.cut(old);
    await cluster.elect(next);
    await cluster.until(() => old.member?.replica.pendingProposals === 1, "a revoke");
    cluster.heal(old);
    const heartbeat = {
      type: MessageType.MsgHeartbeat,
      from: next.id,
      to: old.id,
      term: termAt(next),
    };
    cluster.deliver(createMessage(heartbeat));
    await cluster.run(2000);
    expectThat(
      next.member?.leases.has(1n) === true,
      "leases are kept",
      () => "a former leader has revoked a lease through its successor",
    );
  });
}
