// SPDX-License-Identifier: Apache-2.0
// One workload on running clusters. They take turns in short rounds of equal work, so that a slow
// period of the machine affects all of them.

import type { Options } from "../options.ts";
import { allEnded } from "../starts.ts";
import { balancedOrder, mean } from "../statistics.ts";
import type { Round, Workload } from "./go-load.ts";
import type { LoadedCluster } from "./loaded-cluster.ts";

export const ROUNDS = 6;
/** A round of the warm-up has at most this many times the operations of the one before. */
const GROWTH_MAX = 8;
/** The only workload that runs before the members are warm. */
export const FIRST_MINUTE = "put-first-minute";
/** These are multiples of `--keys`. With its default, V8 has little left to compile after the warm-up. */
const PUTS = { firstMinute: 0.3, warmUp: 1.5, round: 0.1 };

/** The clusters are warmed up at the same time, since nothing is measured meanwhile. */
export async function warmUp(clusters: readonly LoadedCluster[], { keys }: Options): Promise<void> {
  const order = { name: "put", operations: keys * PUTS.warmUp };
  await allEnded(clusters.map((cluster) => cluster.run(order)));
}

interface Pace {
  readonly warmUps: number;
  readonly rounds: number;
  /** Without it, the warm-up finds the number that takes `--seconds`. */
  readonly operations?: number;
}

function paceOf(name: string, { rounds, keys }: Options): Pace {
  if (name === FIRST_MINUTE) return { warmUps: 0, rounds: 1, operations: keys * PUTS.firstMinute };
  // Short rounds of puts would differ too much, by whether they contain a commit of the store.
  if (name === "put")
    return { warmUps: 0, rounds: rounds ?? ROUNDS, operations: keys * PUTS.round };
  // So many puts contain a whole flush of the index. Between short rounds it would run undisturbed.
  if (name === "put-index-flush") return { warmUps: 0, rounds: 1, operations: keys };
  if (name === "delete-prefix") return { warmUps: 0, rounds: rounds ?? 2, operations: 1 };
  if (name === "list-cold") return { warmUps: 1, rounds: rounds ?? 2, operations: 1 };
  // Each of these rounds first writes a tenth of the data set or more.
  if (["list-deleted", "list-after-delete", "queue", "lock-prefix", "count-new"].includes(name))
    return { warmUps: 3, rounds: rounds ?? 2 };
  return { warmUps: (rounds ?? ROUNDS) + 1, rounds: rounds ?? ROUNDS };
}

/** Returns the measured rounds of each cluster, or none if this machine cannot run the workload. */
export async function alternate(
  clusters: readonly LoadedCluster[],
  { name, callers }: Workload,
  start: number,
  options: Options,
): Promise<Round[][]> {
  const pace = paceOf(name, options);
  const results = new Map(clusters.map((cluster) => [cluster, [] as Round[]]));
  let operations = pace.operations ?? callers;
  for (let turn = 0; turn < pace.warmUps + pace.rounds; turn++) {
    const isWarmUp = turn < pace.warmUps;
    const seconds: number[] = [];
    for (const cluster of balancedOrder(clusters, start + (isWarmUp ? 0 : turn - pace.warmUps))) {
      options.signal.throwIfAborted();
      const round = await cluster.run({ name, operations, isWarmUp });
      if (round.skipped !== undefined) {
        console.error(`SKIPPED: ${name}: ${round.skipped}`);
        return [];
      }
      seconds.push(round.seconds);
      if (!isWarmUp) results.get(cluster)?.push(round);
    }
    if (!isWarmUp || pace.operations !== undefined) continue;
    const growth = Math.min(GROWTH_MAX, options.seconds / mean(seconds));
    operations = Math.max(callers, Math.round(operations * growth));
  }
  return [...results.values()];
}
