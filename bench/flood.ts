// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import type { TestCluster } from "../test/support/harness/cluster.ts";
import type { PutCounts } from "./flood-process.ts";
import { LineProcess } from "./line-process.ts";

const IN_FLIGHT = 1000;

/** Keeps 1,000 puts in flight on each connection, with `connections` to every member. */
export async function flood(
  cluster: TestCluster,
  connections: number,
  seconds: number,
  cleanup: AsyncDisposableStack,
): Promise<PutCounts> {
  const program = [process.execPath, join(import.meta.dirname, "flood-process.ts")];
  const counts = await Promise.all(
    cluster.members.map(async ({ ports }) => {
      const args = [ports.client, connections, IN_FLIGHT, seconds].map(String);
      const puts = new LineProcess("the flood", [...program, ...args]);
      cleanup.defer(() => puts.kill());
      return JSON.parse(await puts.read()) as PutCounts;
    }),
  );
  const sum = (of: keyof PutCounts) => counts.reduce((total, each) => total + each[of], 0);
  return { sent: sum("sent"), succeeded: sum("succeeded"), failed: sum("failed") };
}
