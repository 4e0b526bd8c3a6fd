// SPDX-License-Identifier: Apache-2.0

import { setTimeout as delay } from "node:timers/promises";
import { KVService, MaintenanceService } from "../../src/api/gen/etcdserverpb.ts";
import { GrpcClient } from "../../test/support/harness/grpc-client.ts";
import type { ServerCommand } from "../../test/support/harness/server-command.ts";
import { ServerProcess } from "../../test/support/harness/server-process.ts";
import { keyAt, preload } from "../rows.ts";
import { localReadsUntil } from "./local-reads.ts";
import { callMany, currentRevision } from "./preload.ts";
import type { Figure, Scenario, Size } from "./scenario.ts";
import { putsUntil } from "./steady-load.ts";

/** The number of keys as a part of the scenario's size, and the number of writes per key. */
const keyShare = 1 / 5;
const revisionsPerKey = 3;
const load = { connections: 10, inFlight: 1 };
const patience = { deadlineMs: 600_000 };

/** Creates a store with two thirds free pages. */
async function fill(server: ServerProcess, client: GrpcClient, keyCount: number): Promise<void> {
  await callMany(server, keyCount * revisionsPerKey, {
    path: preload.path,
    answerBytesMin: preload.answerBytesMin,
    frameAt: (at) => preload.frame(keyAt(at % keyCount)),
  });
  const revision = await currentRevision(server);
  await client.unary(KVService.compact, { revision, physical: true }, patience);
}

/** Uses a new server in each round, as defragmentation frees the space. */
async function defragmentRound(command: ServerCommand, size: Size): Promise<readonly Figure[]> {
  const server = await ServerProcess.start(command, { parentDir: size.parentDir });
  const client = new GrpcClient(server.endpoint);
  const status = () => client.unary(MaintenanceService.status, {}, patience);
  try {
    const keyCount = Math.ceil(size.keys * keyShare);
    await fill(server, client, keyCount);
    const before = await putsUntil(server, load, keyCount, delay(size.seconds * 1000));
    const { dbSize } = await status();
    let took = 0;
    const startedAt = performance.now();
    const done = client.unary(MaintenanceService.defragment, {}, patience).then(() => {
      took = performance.now() - startedAt;
    });
    const [during, reads] = await Promise.all([
      putsUntil(server, load, keyCount, done),
      localReadsUntil({ port: server.ports.client, keyCount }, done),
    ]);
    const left = (await status()).dbSize / dbSize;
    return [
      { row: "defragmenting: put p99 before", value: before.p99Micros / 1000, ...inMs },
      { row: "defragmenting: put p99 meanwhile", value: during.p99Micros / 1000, ...inMs },
      { row: "defragmenting: slowest put before", value: before.maxMicros / 1000, ...inMs },
      { row: "defragmenting: slowest put", value: during.maxMicros / 1000, ...inMs },
      { row: "defragmenting: slowest local read", value: reads.maxMicros / 1000, ...inMs },
      { row: "defragmenting: until it is done", value: took, ...inMs },
      { row: "defragmenting: size left", value: left, unit: "×", wants: "less" },
    ];
  } finally {
    client.close();
    await server.dispose();
  }
}

const inMs = { unit: "ms", wants: "less" } as const;

/** Defragments a store of two hundred thousand keys under load. */
export const defragment: Scenario = {
  name: "defragment",
  asked: {
    "defragmenting: slowest put": "≤ 50 ms more",
    "defragmenting: slowest local read": "≤ 50 ms",
  },
  open: (command, size) =>
    Promise.resolve({
      round: () => defragmentRound(command, size),
      dispose: () => Promise.resolve(),
    }),
};
