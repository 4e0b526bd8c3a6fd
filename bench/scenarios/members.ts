// SPDX-License-Identifier: Apache-2.0

import { type ClusterOptions, TestCluster } from "../../test/support/harness/cluster.ts";
import { GrpcClient } from "../../test/support/harness/grpc-client.ts";
import { type ServerOptions, ServerProcess } from "../../test/support/harness/server-process.ts";
import { anonymousMegabytes } from "../process-memory.ts";
import type { ScenarioContext } from "./scenario.ts";

const SAMPLE_MS = 100;
/** For calls that take as long as the store is large. */
export const LONG_CALL = { deadlineMs: 600_000 };

/** Starts a single member, and returns when it has served a linearizable read. */
export async function startMember(context: ScenarioContext, options: ServerOptions = {}) {
  const { command, directory, cleanup } = context;
  const server = await ServerProcess.start(command, { parentDir: directory, ...options });
  cleanup.defer(() => server.dispose());
  const client = new GrpcClient(server.endpoint);
  cleanup.defer(() => client.close());
  return { server, client };
}

export async function startThree(
  { command, directory, cleanup }: ScenarioContext,
  options?: ClusterOptions,
) {
  const cluster = await TestCluster.start([command, command, command], directory, {
    hasDefaultTimeouts: true,
    ...options,
  });
  cleanup.defer(() => cluster.dispose());
  return cluster;
}

/** Returns a function that has the highest anonymous memory of any of the processes so far. */
export function trackPeakMemory(pids: readonly number[], cleanup: AsyncDisposableStack) {
  let peak = 0;
  const sample = (): number => {
    peak = Math.max(peak, ...pids.map(anonymousMegabytes));
    return peak;
  };
  cleanup.adopt(setInterval(sample, SAMPLE_MS), clearInterval);
  return sample;
}

export async function millisOf(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return performance.now() - startMs;
}
