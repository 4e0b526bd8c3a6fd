// SPDX-License-Identifier: Apache-2.0

import { put } from "../rows.ts";
import { millisOf, startThree } from "./members.ts";
import type { Scenario } from "./scenario.ts";
import { PIPELINED, requestsUntil } from "./steady-load.ts";

export const followerRestart: Scenario = {
  name: "follower-restart",
  text: "A follower of three members is killed and started again, while 1,000 puts are in flight at the leader.",
  seconds: 7,
  async round(context) {
    const cluster = await startThree(context);
    const leader = await cluster.leader();
    const follower = (leader + 1) % cluster.members.length;
    await cluster.kill(follower);
    // It is ready with its first linearizable read, which needs all that is committed by then.
    const idleMs = await millisOf(() => cluster.run(follower));
    await cluster.kill(follower);
    const restarted = millisOf(() => cluster.run(follower));
    const load = { operation: put, shape: PIPELINED, keyCount: context.keys };
    const { count } = await requestsUntil(cluster.member(leader).ports.client, load, restarted);
    return [
      { row: "until it has caught up, ms", value: await restarted },
      { row: "the same without load, ms", value: idleMs },
      { row: "puts meanwhile, per second", value: (1000 * count) / (await restarted) },
    ];
  },
};
