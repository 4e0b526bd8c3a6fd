// SPDX-License-Identifier: Apache-2.0

import { LoadedCluster } from "../cluster/loaded-cluster.ts";
import { mainThreadCpuMicros } from "../process-cpu.ts";
import { withFlags } from "../servers.ts";
import type { Figure, Scenario } from "./scenario.ts";

/** The generator adds a fifth for warm-up, which the CPU time here includes. */
const WITH_WARM_UP = 1.2;
const KEYS = 1000;

export const clientThreads: Scenario = {
  name: "client-threads",
  text: "The workloads `tls-get` and `tls-put` on one member, with 0 and 2 client threads. The main thread's CPU time per request limits a member's throughput on a larger machine.",
  needsEtcdx: true,
  async round({ command, directory, seconds }) {
    const figures: Figure[] = [];
    for (const threads of [0, 2]) {
      await using cleanup = new AsyncDisposableStack();
      const plan = { members: 1, keys: KEYS, seed: 1, parentDir: directory, isSecure: true };
      const server = withFlags({ ...command, isShipped: false }, `--client-threads=${threads}`);
      const member = await LoadedCluster.start(server, plan, cleanup);
      const [pid = 0] = member.pids;
      for (const workload of ["get", "put"]) {
        const before = mainThreadCpuMicros(pid);
        const { operations } = await member.run(workload, { seconds });
        const value = (mainThreadCpuMicros(pid) - before) / (operations * WITH_WARM_UP);
        figures.push({ row: `main thread per ${workload}, ${threads} threads, µs`, value });
      }
    }
    return figures;
  },
};
