// SPDX-License-Identifier: Apache-2.0
// V8 keeps an integer below 2^31 in the field that holds it, and allocates a larger one on the heap.

import { writeOldMembers } from "../../test/support/harness/old-members.ts";
import { LoadedCluster } from "../cluster/loaded-cluster.ts";
import { anonymousMegabytes } from "../process-memory.ts";
import type { Figure } from "../report.ts";
import { balancedOrder, mean } from "../statistics.ts";
import type { Scenario, ScenarioContext } from "./scenario.ts";

const [NEW, OLD] = [10, 2 ** 33];
/** The operations of one round, for each of the context's seconds. */
const WORKLOADS = {
  put: 8000,
  "txn-update": 4000,
  get: 10_000,
  "list-100": 2000,
  "watch-fanout": 200,
};
const ROUNDS = 2;
const KEYS_MAX = 20_000;

function start({ command, directory, keys, cleanup }: ScenarioContext, position: number) {
  const counters = { revision: position, index: position, term: 2 };
  return LoadedCluster.start(
    command,
    {
      members: 3,
      keys: Math.min(keys, KEYS_MAX),
      seed: 1,
      parentDir: directory,
      isSecure: false,
      prepare: (members, parentDir) => writeOldMembers(members, parentDir, counters),
    },
    cleanup,
  );
}

/** `samples` has those of the new cluster, then those of the old one. */
function figuresOf(name: string, unit: string, samples: readonly number[][]): Figure[] {
  const [young = Number.NaN, old = Number.NaN] = samples.map(mean);
  return [
    { row: `${name}, new, ${unit}`, value: young },
    { row: `${name}, old, % of new`, value: (100 * old) / young },
  ];
}

export const oldCluster: Scenario = {
  name: "old-cluster",
  text: "A new cluster and one whose revision and Raft index are 2^33 take the same load in turns. The CPU time is that of all three members.",
  needsEtcdx: true,
  seconds: 80,
  starts: 3,
  async round(context) {
    const clusters = [await start(context, NEW), await start(context, OLD)];
    const figures: Figure[] = [];
    const memory: number[][] = [[], []];
    for (const [name, perSecond] of Object.entries(WORKLOADS)) {
      const order = { name, operations: Math.ceil(perSecond * context.seconds) };
      const micros: number[][] = [[], []];
      for (const cluster of clusters) await cluster.run(order);
      for (let round = 0; round < ROUNDS; round++) {
        for (const [at, cluster] of balancedOrder([...clusters.entries()], round)) {
          const { cpuMicros, operations } = await cluster.run(order);
          micros[at]?.push(cpuMicros / operations);
          memory[at]?.push(...cluster.pids.map(anonymousMegabytes));
        }
      }
      figures.push(...figuresOf(`CPU time of \`${name}\``, "µs", micros));
    }
    for (const cluster of clusters) await cluster.verify();
    return [...figures, ...figuresOf("anonymous memory of a member", "MiB", memory)];
  },
};
