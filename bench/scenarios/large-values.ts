// SPDX-License-Identifier: Apache-2.0

import { once } from "node:events";
import { KVService, MaintenanceService } from "../../src/api/gen/etcdserverpb.ts";
import { GrpcClient } from "../../test/support/harness/grpc-client.ts";
import type { ServerCommand } from "../../test/support/harness/server-command.ts";
import { ServerProcess } from "../../test/support/harness/server-process.ts";
import { residentMegabytes } from "../process-memory.ts";
import { localReadsUntil } from "./local-reads.ts";
import { putKeys } from "./preload.ts";
import type { Figure, Scenario, Size } from "./scenario.ts";

const valueBytes = 1_000_000;
const valuesMax = 300;
const smallKeysMax = 36_000;
/** Values of a large list, which has 200 MB, and of a smaller one. */
const largeList = 200;
const smallList = 20;
const smallLists = 100;
const patience = { deadlineMs: 120_000 };

function valueKey(at: number): Uint8Array {
  return new TextEncoder().encode(`value-${String(at).padStart(4, "0")}`);
}

/** Lists the first values. */
function list(client: GrpcClient, limit: number): Promise<unknown> {
  return client.unary(
    KVService.range,
    { key: valueKey(0), rangeEnd: valueKey(9999), limit },
    patience,
  );
}

/** Milliseconds until a snapshot begins to arrive. */
async function snapshotDelay(client: GrpcClient): Promise<number> {
  const startedAt = performance.now();
  const stream = client.serverStream(MaintenanceService.snapshot, {}, patience);
  stream.on("error", () => {});
  await once(stream, "data");
  const took = performance.now() - startedAt;
  stream.cancel();
  return took;
}

async function valuesRound(
  command: ServerCommand,
  { keys, parentDir }: Size,
): Promise<readonly Figure[]> {
  const server = await ServerProcess.start(command, { parentDir });
  const client = new GrpcClient(server.endpoint);
  try {
    const value = new Uint8Array(valueBytes).fill(0x76);
    const values = Math.min(valuesMax, Math.ceil(keys / 100));
    for (let at = 0; at < values; at++) {
      await client.unary(KVService.put, { key: valueKey(at), value }, patience);
    }
    const keyCount = Math.min(keys, smallKeysMax);
    await putKeys(server, keyCount);
    const written = residentMegabytes(server.pid);
    const first = await snapshotDelay(client);
    const listed = list(client, largeList);
    const reads = await localReadsUntil({ port: server.ports.client, keyCount }, listed);
    for (let at = 0; at < Math.min(smallLists, values); at++) await list(client, smallList);
    const row = "small gets beside a list of 200 MB";
    return [
      { row: "resident after 300 puts of 1 MB", value: written, unit: "MB", wants: "less" },
      { row: "the first byte of a snapshot", value: first, unit: "ms", wants: "less" },
      { row: `${row}: mean`, value: reads.meanMicros / 1000, unit: "ms", wants: "less" },
      { row: `${row}: p99`, value: reads.p99Micros / 1000, unit: "ms", wants: "less" },
      {
        row: "resident after 100 lists of 20 MB",
        value: residentMegabytes(server.pid),
        unit: "MB",
        wants: "less",
      },
    ];
  } finally {
    client.close();
    await server.dispose();
  }
}

/** Values of a megabyte: memory, and what other clients notice. */
export const largeValues: Scenario = {
  name: "large-values",
  asked: { "small gets beside a list of 200 MB: p99": "≤ 1.0×" },
  open: (command, size) =>
    Promise.resolve({
      round: () => valuesRound(command, size),
      dispose: () => Promise.resolve(),
    }),
};
