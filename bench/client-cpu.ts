// SPDX-License-Identifier: Apache-2.0

// Client CPU time per call: the library on both transports, and `etcd3`, against one server.
// node bench/client-cpu.ts [ROUNDS]

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Etcd3 } from "etcd3";
import { Etcd } from "../src/library/client.ts";
import { etcdxCommand } from "../test/support/harness/server-command.ts";
import { ServerProcess } from "../test/support/harness/server-process.ts";

const CALLS = 2000;
const rounds = Number(process.argv[2] ?? 5);

async function microsecondsPerCall(call: () => PromiseLike<unknown>, concurrency: number) {
  const before = process.cpuUsage();
  const loop = async (): Promise<void> => {
    for (let count = 0; count < CALLS / concurrency; count++) await call();
  };
  await Promise.all(Array.from({ length: concurrency }, loop));
  const { user, system } = process.cpuUsage(before);
  return (user + system) / CALLS;
}

const command = etcdxCommand();
if (command === undefined) throw new Error("not built: node scripts/build.ts");
const directory = mkdtempSync(join(tmpdir(), "etcdx-bench-"));
const args = ["--unsafe-no-fsync"];
const server = await ServerProcess.start(command, { dataDir: join(directory, "member"), args });
try {
  const own = (transport: "grpc-js" | "builtin") => {
    const etcd = new Etcd(server.endpoint, { transport });
    return { put: () => etcd.put("key", "value"), get: () => etcd.get("key") };
  };
  const other = new Etcd3({ hosts: server.endpoint });
  const clients = {
    "grpc-js": own("grpc-js"),
    builtin: own("builtin"),
    etcd3: {
      put: () => other.put("key").value("value").exec(),
      get: () => other.get("key").string(),
    },
  };
  const table: Record<string, Record<string, number>> = {};
  for (const concurrency of [1, 50]) {
    for (const method of ["put", "get"] as const) {
      const samples = Object.entries(clients).map(([name, calls]) => {
        return { name, call: calls[method], times: [] as number[] };
      });
      // The first round warms up.
      for (let round = 0; round <= rounds; round++) {
        for (const { call, times } of samples)
          times.push(await microsecondsPerCall(call, concurrency));
      }
      const median = (times: number[]) => times.slice(1).sort((a, b) => a - b)[rounds >> 1] ?? 0;
      table[`${method}, ${concurrency} concurrent`] = Object.fromEntries(
        samples.map(({ name, times }) => [name, Math.round(median(times))]),
      );
    }
  }
  console.log("Client CPU per call in microseconds, median:");
  console.table(table);
  other.close();
} finally {
  await server.dispose();
  rmSync(directory, { recursive: true, force: true });
}
