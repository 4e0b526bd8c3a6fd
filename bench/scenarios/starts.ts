// SPDX-License-Identifier: Apache-2.0

import { KVService, LeaseService, WatchService } from "../../src/api/gen/etcdserverpb.ts";
import { GrpcClient } from "../../test/support/harness/grpc-client.ts";
import type { ServerCommand } from "../../test/support/harness/server-command.ts";
import { ServerProcess } from "../../test/support/harness/server-process.ts";
import { StreamConnection } from "../../test/support/harness/stream-connection.ts";
import { processCpuMicros } from "../process-cpu.ts";
import { residentMegabytes } from "../process-memory.ts";
import { keyAt } from "../rows.ts";
import { callMany, messageOf, putKeys } from "./preload.ts";
import type { Figure, Scenario, Size } from "./scenario.ts";

const keysMax = 100_000;
/** Leases, and as many watchers. */
const clientsMax = 1000;
const all = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0), limit: 500 };

/** Milliseconds of a server's first list, whose code has never run. */
async function firstList({ endpoint }: ServerProcess): Promise<number> {
  const client = new GrpcClient(endpoint);
  try {
    // Connects, without a list.
    await client.unary(KVService.range, { key: keyAt(0) });
    const startedAt = performance.now();
    await client.unary(KVService.range, all);
    return performance.now() - startedAt;
  } finally {
    client.close();
  }
}

/** Megabytes in use with many leases, and watchers on one stream. */
async function withClients(server: ServerProcess, count: number): Promise<number> {
  await callMany(server, count, {
    path: LeaseService.leaseGrant.path,
    answerBytesMin: 6,
    frameAt: (at) => messageOf(LeaseService.leaseGrant, { ID: BigInt(at + 1), TTL: 3600 }),
  });
  const failure = Promise.withResolvers<never>();
  const created = Promise.withResolvers<void>();
  const connection = await StreamConnection.open(server.ports.client, failure.reject);
  let answers = 0;
  const stream = connection.stream(WatchService.watch.path, () => {
    if (++answers === count) created.resolve();
  });
  for (let at = 0; at < count; at++) {
    stream.send(messageOf(WatchService.watch, { createRequest: { key: keyAt(at) } }));
  }
  try {
    await Promise.race([created.promise, failure.promise]);
    return residentMegabytes(server.pid);
  } finally {
    connection.close();
  }
}

async function startRound(
  command: ServerCommand,
  { keys, parentDir }: Size,
): Promise<readonly Figure[]> {
  let server = await ServerProcess.start(command, { parentDir });
  try {
    const cpu = processCpuMicros(server.pid) / 1000;
    const empty = residentMegabytes(server.pid);
    const emptyList = await firstList(server);
    const busy = await withClients(server, Math.min(keys, clientsMax));
    await putKeys(server, Math.min(keys, keysMax));
    const { dataDir, ports } = server;
    await server.kill("SIGTERM");
    server = await ServerProcess.start(command, { dataDir, ports, ownsDataDir: true });
    return [
      { row: "a start: CPU", value: cpu, unit: "ms", wants: "less" },
      { row: "resident when empty", value: empty, unit: "MB", wants: "less" },
      { row: "the first list: empty", value: emptyList, unit: "ms", wants: "less" },
      { row: "resident: 1,000 leases and watchers", value: busy, unit: "MB", wants: "less" },
      {
        row: "the first list after a restart: 100,000 keys",
        value: await firstList(server),
        unit: "ms",
        wants: "less",
      },
    ];
  } finally {
    await server.dispose();
  }
}

/** The costs of a young member. */
export const starts: Scenario = {
  name: "starts",
  asked: { "resident when empty": "≤ 80 MB" },
  open: (command, size) =>
    Promise.resolve({
      round: () => startRound(command, size),
      dispose: () => Promise.resolve(),
    }),
};
