// SPDX-License-Identifier: Apache-2.0

import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { MaintenanceService } from "../../../src/api/gen/etcdserverpb.ts";
import type { TestCluster } from "../../support/harness/cluster.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { memoryOf } from "../soak/server-stats.ts";
import { LeaseHolder } from "./lease-holder.ts";
import type { PutCounts } from "./puts.ts";

const SAMPLE_GAP_MS = 250;
const run = promisify(execFile);

export interface FloodOptions {
  readonly connections: number;
  /** Concurrent puts on each connection. */
  readonly inFlight: number;
  readonly seconds: number;
  readonly leases: number;
}

export interface FloodReport {
  readonly putsPerSecond: number;
  readonly slowestPutMs: number;
  /** The share of all puts without an error. */
  readonly answeredShare: number;
  readonly terms: readonly [before: number, after: number];
  readonly leasesAlive: number;
  readonly slowestRenewalMs: number;
  /** The maximum anonymous memory of any member, which excludes pages of files. */
  readonly anonymousMib: number;
}

/** Floods the members with puts, distributed evenly, while another client renews leases. */
export async function flood(cluster: TestCluster, options: FloodOptions): Promise<FloodReport> {
  const { connections, inFlight, seconds } = options;
  const client = new GrpcClient(cluster.endpoints[0] ?? "");
  const before = await termOf(client);
  const leases = await LeaseHolder.open(client, options.leases);
  let anonymousMib = 0;
  const sampling = setInterval(() => {
    for (const { process } of cluster.members) {
      if (process !== undefined) anonymousMib = Math.max(anonymousMib, memoryOf(process).anonymous);
    }
  }, SAMPLE_GAP_MS);
  try {
    const share = Math.ceil(connections / cluster.members.length);
    const counts = await Promise.all(
      cluster.members.map(({ ports }) => puts(ports.client, share, inFlight, seconds)),
    );
    const answered = counts.reduce((sum, count) => sum + count.answered, 0);
    const refused = counts.reduce((sum, count) => sum + count.refused, 0);
    return {
      putsPerSecond: answered / seconds,
      slowestPutMs: Math.max(...counts.map(({ slowestMs }) => slowestMs)),
      answeredShare: answered / (answered + refused),
      terms: [before, await termOf(client)],
      leasesAlive: await leases.alive(),
      slowestRenewalMs: leases.slowestRenewalMs,
      anonymousMib,
    };
  } finally {
    clearInterval(sampling);
    leases.close();
    client.close();
  }
}

async function puts(...words: readonly number[]): Promise<PutCounts> {
  const program = join(import.meta.dirname, "puts.ts");
  const { stdout } = await run(process.execPath, [program, ...words.map(String)]);
  return JSON.parse(stdout);
}

async function termOf(client: GrpcClient): Promise<number> {
  const { raftTerm } = await client.unary(MaintenanceService.status, {}, { deadlineMs: 60_000 });
  return raftTerm;
}
