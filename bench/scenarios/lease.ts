// SPDX-License-Identifier: Apache-2.0

import { KVService, LeaseService } from "../../src/api/gen/etcdserverpb.ts";
import { GrpcClient } from "../../test/support/harness/grpc-client.ts";
import type { ServerCommand } from "../../test/support/harness/server-command.ts";
import { ServerProcess } from "../../test/support/harness/server-process.ts";
import { keyAt } from "../rows.ts";
import { callMany, messageOf } from "./preload.ts";
import type { Figure, Scenario, Size } from "./scenario.ts";
import { putsUntil } from "./steady-load.ts";

const stormLoad = { connections: 10, inFlight: 1 };

/** Grants leases 1 to `count` and attaches a key to each. */
async function grantStorm(server: ServerProcess, size: Size): Promise<void> {
  const { leases: count, leaseTtl: TTL } = size;
  await callMany(server, count, {
    path: LeaseService.leaseGrant.path,
    answerBytesMin: 6,
    frameAt: (at) => messageOf(LeaseService.leaseGrant, { ID: BigInt(at + 1), TTL }),
  });
  const value = new Uint8Array(16);
  await callMany(server, count, {
    path: KVService.put.path,
    answerBytesMin: 6,
    frameAt: (at) => messageOf(KVService.put, { key: keyAt(at), value, lease: BigInt(at + 1) }),
  });
}

async function leaseCount(client: GrpcClient): Promise<number> {
  const { leases } = await client.unary(LeaseService.leaseLeases, {}, { deadlineMs: 60_000 });
  return leases.length;
}

/** Uses a new server in each round, as the leases expire only once. */
async function stormRound(command: ServerCommand, size: Size): Promise<readonly Figure[]> {
  const server = await ServerProcess.start(command, { parentDir: size.parentDir });
  const client = new GrpcClient(server.endpoint);
  try {
    await grantStorm(server, size);
    const granted = await leaseCount(client);
    if (granted !== size.leases) throw new Error(`${granted} leases of ${size.leases} are left`);
    while ((await leaseCount(client)) === size.leases) await pause(100);
    const { p99Micros, maxMicros } = await putsUntil(
      server,
      stormLoad,
      1,
      pause(size.seconds * 4000),
    );
    const left = await leaseCount(client);
    if (left === size.leases) throw new Error("no lease expired meanwhile");
    return [
      {
        row: "leases expiring: put p99 meanwhile",
        value: p99Micros / 1000,
        unit: "ms",
        wants: "less",
      },
      { row: "leases expiring: slowest put", value: maxMicros / 1000, unit: "ms", wants: "less" },
    ];
  } finally {
    client.close();
    await server.dispose();
  }
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

/** A hundred thousand leases that expire at the same time. */
export const leaseStorm: Scenario = {
  name: "lease-storm",
  asked: { "leases expiring: put p99 meanwhile": "≤ 1.0×" },
  open: (command, size) =>
    Promise.resolve({ round: () => stormRound(command, size), dispose: () => Promise.resolve() }),
};
