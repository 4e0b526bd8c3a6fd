// SPDX-License-Identifier: Apache-2.0

import { setTimeout as delay } from "node:timers/promises";
import {
  createThrottledDisk,
  type ThrottledDisk,
} from "../../test/support/harness/throttled-disk.ts";
import { LoadedCluster } from "../cluster/loaded-cluster.ts";
import type { Scenario, ScenarioContext } from "./scenario.ts";

const FAST_IOPS = 3000;
const SLOW_IOPS = 500;
const CALLERS = 256;
const SETTLE_PERIODS_MAX = 10;

/** The bytes written, once the work that the puts have left in the background has ended. */
async function settledBytes(disk: ThrottledDisk, { seconds }: ScenarioContext): Promise<number> {
  for (let period = 0; period < SETTLE_PERIODS_MAX; period++) {
    const before = disk.writtenBytes();
    // By default this is longer than either server delays a commit of its store.
    await delay(seconds * 1000);
    if (disk.writtenBytes() === before) break;
  }
  return disk.writtenBytes();
}

async function measure(context: ScenarioContext, iops: number, compacts: boolean) {
  const { command, cleanup, keys } = context;
  let disk: ThrottledDisk;
  try {
    disk = createThrottledDisk(context.directory, cleanup);
  } catch (error) {
    console.error(`SKIPPED: a throttled disk needs root, loop devices and cgroups. ${error}`);
    console.error("Run the workloads with --dir on a slow volume instead.");
    return [];
  }
  const plan = { members: 1, keys, seed: 1, isSecure: false, parentDir: disk.directory };
  const member = await LoadedCluster.start(command, plan, cleanup);
  const puts = { name: "put", callers: CALLERS, operations: compacts ? keys / 2 : keys };
  if (compacts) await member.run(puts);
  disk.limit(member.pids, iops);
  const before = disk.writtenBytes();
  if (compacts) await member.compact();
  const { operations, seconds, p99Millis, maxMillis } = await member.run(puts);
  const written = (await settledBytes(disk, context)) - before;
  return [
    { row: "puts per second", value: operations / seconds },
    { row: "put p99, ms", value: p99Millis },
    { row: "slowest put, ms", value: maxMillis },
    { row: "written to the device, MB", value: written / 1e6 },
  ];
}

export const slowDisks: readonly Scenario[] = [
  ...[FAST_IOPS, SLOW_IOPS].map((iops) => ({
    name: `disk-${iops}-iops`,
    text: `256 callers send 100,000 puts to one member whose disk allows ${iops} writes a second.`,
    seconds: 20,
    isOptional: true,
    round: (context: ScenarioContext) => measure(context, iops, false),
  })),
  {
    name: "disk-compaction",
    text: "256 callers send 50,000 puts at 500 IOPS, while the member compacts as many earlier ones.",
    seconds: 35,
    isOptional: true,
    round: (context) => measure(context, SLOW_IOPS, true),
  },
];
