// SPDX-License-Identifier: Apache-2.0
// Measures the table of docs/space.md: the disk that one member takes at a full quota, by size of value.

import { setTimeout as delay } from "node:timers/promises";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import type { ServerCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { compact, defragment, sizesOf } from "./calls.ts";
import { DATA_SETS, DataSet, type DataSetName } from "./data.ts";

const LIVE_SHARE = 0.8;
/** Each adds history up to the quota, so a key is overwritten twice on average. */
const ROUNDS = 8;
/** Until the key index is written. */
const IDLE_MS = 3000;

async function measure(command: ServerCommand, name: DataSetName, quotaBytes: number) {
  await using cleanup = new AsyncDisposableStack();
  const args = ["--quota-backend-bytes=-1", "--unsafe-no-fsync"];
  const server = await ServerProcess.start(command, { args });
  cleanup.defer(() => server.dispose());
  const client = new GrpcClient(server.endpoint);
  cleanup.defer(() => client.close());
  const data = new DataSet(name, LIVE_SHARE * quotaBytes);
  await data.grantLease(client);
  for (let round = 0; round <= ROUNDS; round++) {
    await compact(client);
    const wanted = quotaBytes - (await sizesOf(server)).dataBytes;
    for (let bytes = 0; bytes < wanted;) bytes += await data.write(client);
  }
  await delay(IDLE_MS);
  const { fileBytes, pagesBytes, dataBytes } = await sizesOf(server);
  await defragment(client);
  const copy = await sizesOf(server);
  const multiples = [fileBytes, fileBytes + copy.fileBytes, fileBytes + pagesBytes];
  return multiples.map((bytes) => (bytes / dataBytes).toFixed(1));
}

export async function printSizes(command: ServerCommand, quotaBytes: number): Promise<void> {
  console.log("| Values | The file | With a defragmentation | With a received snapshot |");
  for (const name of Object.keys(DATA_SETS) as DataSetName[])
    console.log(`| ${[name, ...(await measure(command, name, quotaBytes))].join(" | ")} |`);
}
