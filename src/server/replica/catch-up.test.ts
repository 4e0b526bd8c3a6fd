// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import type { Machine } from "../../../test/sim/machine.ts";
import { type Cluster, story, valueAt } from "../../../test/sim/story.ts";
import { MessageType } from "../../core/raft/index.ts";
import { catchUp } from "./catch-up.ts";

const TIMEOUTS = { electionTimeoutMs: 1000, requestTimeoutMs: 7000 };

/** The outcome, and the value of `a` at that moment, if the wait ends within this time. */
async function caughtUp(cluster: Cluster, machine: Machine, withinMs: number): Promise<unknown> {
  let outcome: unknown;
  void catchUp(machine.member?.loop ?? expect.unreachable(), TIMEOUTS).then((isCurrent) => {
    outcome = [isCurrent, valueAt(machine, "a")];
  });
  for (let ms = 0; ms < withinMs; ms += 50) await cluster.run(50);
  return outcome;
}

test("a leader waits for a write that only its follower has committed", () =>
  story(
    3,
    async (cluster) => {
      await cluster.put("b", "1");
      const [leader, follower] = [await cluster.leader(), await cluster.follower()];
      const { schedule } = cluster.world;
      const endMs = schedule.nowMs + 1500;
      cluster.keep(({ type }) => type === MessageType.MsgAppResp && schedule.nowMs < endMs);
      const put = cluster.write(follower, "a", "1");
      await cluster.until(() => put.outcome?.kind === "put", "its acknowledgement");
      expect(valueAt(leader, "a")).toBeNull();
      expect(await caughtUp(cluster, leader, 2500)).toEqual([true, "1"]);
    },
    { followerCommitChance: 100 },
  ));

test("without a quorum, the wait ends once the member has no leader", () =>
  story(3, async (cluster) => {
    const leader = await cluster.leader();
    cluster.cut(leader);
    expect(await caughtUp(cluster, leader, 2500)).toEqual([false, null]);
  }));
