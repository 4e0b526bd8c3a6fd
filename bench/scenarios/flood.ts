// SPDX-License-Identifier: Apache-2.0

import { MaintenanceService } from "../../src/api/gen/etcdserverpb.ts";
import { GrpcClient } from "../../test/support/harness/grpc-client.ts";
import { flood } from "../flood.ts";
import { LeaseHolder } from "./lease-holder.ts";
import { LONG_CALL, startThree, trackPeakMemory } from "./members.ts";
import type { Scenario } from "./scenario.ts";

const LEASES = 10;
const ANONYMOUS_MIB_MAX = 1024;
/** Three times the leases' TTL, at the default size. */
const SECONDS_FACTOR = 10;
/** Even a smoke run outlasts an election timeout. */
const SECONDS_MIN = 2;
/** The data set's size divided by this is the number of connections to each member. */
const KEYS_PER_CONNECTION = 3000;

export const putFlood: Scenario = {
  name: "flood",
  text: "About 100,000 puts are in flight at three members for 15 s, while a client renews ten leases of 5 s. The benchmark fails if etcdx has an election, loses a lease, or uses more than 1 GiB.",
  seconds: 20,
  async round(context) {
    const { cleanup, keys } = context;
    const cluster = await startThree(context);
    const client = new GrpcClient(cluster.endpoints[0] ?? "");
    cleanup.defer(() => client.close());
    const term = async () =>
      (await client.unary(MaintenanceService.status, {}, LONG_CALL)).raftTerm;
    const firstTerm = await term();
    const leases = await LeaseHolder.open(client, LEASES);
    cleanup.defer(() => leases.close());
    const peakMemory = trackPeakMemory(
      cluster.processes.map(({ pid }) => pid),
      cleanup,
    );
    const seconds = Math.max(SECONDS_MIN, context.seconds * SECONDS_FACTOR);
    const puts = await flood(cluster, Math.ceil(keys / KEYS_PER_CONNECTION), seconds, cleanup);
    return [
      { row: "successful puts per second", value: puts.succeeded / seconds },
      { row: "failed puts", value: puts.failed },
      { row: "elections", value: (await term()) - firstTerm, limit: 0 },
      { row: "leases lost", value: LEASES - (await leases.alive()), limit: 0 },
      { row: "peak anonymous memory, MiB", value: peakMemory(), limit: ANONYMOUS_MIB_MAX },
    ];
  },
};
