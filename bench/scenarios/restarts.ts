// SPDX-License-Identifier: Apache-2.0

import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { TestCluster } from "../../test/support/harness/cluster.ts";
import { preload } from "../rows.ts";
import type { Figure, Scenario } from "./scenario.ts";
import { requestsUntil } from "./steady-load.ts";

const MEMBERS = 3;
const shape = { connections: 20, inFlight: 50 };
const keysMax = 100_000;

/** Kills a follower under full load and starts it again. */
async function restartRound(cluster: TestCluster, keyCount: number): Promise<readonly Figure[]> {
  const leader = await cluster.leader();
  const follower = (leader + 1) % MEMBERS;
  const startedAt = performance.now();
  let tookMs = 0;
  const restarted = async (): Promise<void> => {
    await cluster.kill(follower);
    const beganMs = performance.now();
    // It is ready with its first linearizable read, which needs all that is committed by then.
    await cluster.run(follower);
    tookMs = performance.now() - beganMs;
  };
  const load = { operation: preload, shape, keyCount };
  const { count } = await requestsUntil(cluster.member(leader).ports.client, load, restarted());
  const perSecond = count / ((performance.now() - startedAt) / 1000);
  const row = "a follower's restart under full load";
  return [
    { row: `${row}: until it has caught up`, value: tookMs, unit: "ms", wants: "less" },
    { row: `${row}: puts meanwhile`, value: perSecond, unit: "/s", wants: "more" },
  ];
}

/** A member of three that was away for a moment, while clients write as much as they can. */
export const restarts: Scenario = {
  name: "restarts",
  asked: {},
  open: async (command, { keys, parentDir }) => {
    const directory = mkdtempSync(join(parentDir, "etcdx-restarts-"));
    const commands = Array.from({ length: MEMBERS }, () => command);
    const cluster = await TestCluster.start(commands, directory);
    return {
      round: () => restartRound(cluster, Math.min(keys, keysMax)),
      dispose: async () => {
        await cluster.dispose();
        rmSync(directory, { recursive: true, force: true });
      },
    };
  },
};
