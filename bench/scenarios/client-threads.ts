// SPDX-License-Identifier: Apache-2.0

import { LoadedCluster } from "../cluster/loaded-cluster.ts";
import type { Figure } from "../report.ts";
import { withFlags } from "../servers.ts";
import type { Scenario } from "./scenario.ts";

/** `--keys` divided by this is the number of operations in the warm-up, and in the measurement. */
const KEYS_PER_OPERATION = 5;
const KEYS = 1000;

export const clientThreads: Scenario = {
  name: "client-threads",
  text: "The workloads `get` and `put` on one member with TLS, with 0 and 2 client threads. The main thread's CPU time per request limits a member's throughput on a larger machine.",
  needsEtcdx: true,
  seconds: 12,
  isOptional: true,
  async round({ command, directory, keys }) {
    const figures: Figure[] = [];
    for (const threads of [0, 2]) {
      await using cleanup = new AsyncDisposableStack();
      const plan = { members: 1, keys: KEYS, seed: 1, parentDir: directory, isSecure: true };
      const server = withFlags({ ...command, isShipped: false }, `--client-threads=${threads}`);
      const member = await LoadedCluster.start(server, plan, cleanup);
      for (const workload of ["get", "put"]) {
        const order = { name: workload, operations: keys / KEYS_PER_OPERATION };
        await member.run({ ...order, isWarmUp: true });
        const value = (await member.run(order)).mainThreadMicros / order.operations;
        figures.push({ row: `main thread per ${workload}, ${threads} threads, µs`, value });
      }
    }
    return figures;
  },
};
