// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../src/api/gen/etcdserverpb.ts";
import { GrpcClient } from "../../test/support/harness/grpc-client.ts";
import type { ServerCommand } from "../../test/support/harness/server-command.ts";
import { ServerProcess } from "../../test/support/harness/server-process.ts";
import { residentMegabytes } from "../process-memory.ts";
import { putKeys } from "./preload.ts";
import type { Bout, Figure, Scenario, Size } from "./scenario.ts";

const deadlineMs = 60_000;
const open = new Uint8Array(1);
const largeReads = 5;
const pageReads = 50;
/** Mean milliseconds of a serializable range over all keys. */
async function rangeMillis(
  server: ServerProcess,
  times: number,
  options: { readonly countOnly?: boolean; readonly limit?: number },
): Promise<number> {
  const client = new GrpcClient(server.endpoint);
  try {
    const request = { key: open, rangeEnd: open, serializable: true, ...options };
    await client.unary(KVService.range, request, { deadlineMs });
    const startedAt = performance.now();
    for (let at = 0; at < times; at++) await client.unary(KVService.range, request, { deadlineMs });
    return (performance.now() - startedAt) / times;
  } finally {
    client.close();
  }
}

/** Restarts the server, and reads all keys. */
class MillionBout implements Bout {
  #server: ServerProcess;

  constructor(server: ServerProcess) {
    this.#server = server;
  }

  async round(): Promise<readonly Figure[]> {
    const restart = await this.#restart();
    const resident = residentMegabytes(this.#server.pid);
    const count = await rangeMillis(this.#server, largeReads, { countOnly: true });
    const page = await rangeMillis(this.#server, pageReads, { limit: 500 });
    return [
      { row: "restart to the first linearizable read", value: restart, unit: "ms", wants: "less" },
      { row: "resident memory then", value: resident, unit: "MB", wants: "less" },
      { row: "count of all keys", value: count, unit: "ms", wants: "less" },
      { row: "the first 500 of all keys", value: page, unit: "ms", wants: "less" },
    ];
  }

  async dispose(): Promise<void> {
    await this.#server.dispose();
  }

  /** Kills the server instead of stopping it, to include the recovery at the start. */
  async #restart(): Promise<number> {
    const { command, dataDir, ports } = this.#server;
    await this.#server.kill("SIGKILL");
    const startedAt = performance.now();
    this.#server = await ServerProcess.start(command, { dataDir, ports, ownsDataDir: true });
    return performance.now() - startedAt;
  }
}

async function withKeys(
  command: ServerCommand,
  size: Size,
  bout: (server: ServerProcess) => Bout,
): Promise<Bout> {
  const server = await ServerProcess.start(command, { parentDir: size.parentDir });
  try {
    await putKeys(server, size.keys);
    return bout(server);
  } catch (error) {
    await server.dispose();
    throw error;
  }
}

/** A member with a million keys of 256 bytes. */
export const million: Scenario = {
  name: "million",
  asked: {
    "restart to the first linearizable read": "≤ 0.3×",
    "resident memory then": "≤ 0.5×",
    "count of all keys": "≤ 1.0×",
    "the first 500 of all keys": "≤ 1.0×",
  },
  open: (command, size) => withKeys(command, size, (server) => new MillionBout(server)),
};
