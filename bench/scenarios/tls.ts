// SPDX-License-Identifier: Apache-2.0

import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { TestAuthority } from "../../test/support/harness/certificates.ts";
import { freePort } from "../../test/support/harness/free-port.ts";
import type { ServerCommand } from "../../test/support/harness/server-command.ts";
import { ServerProcess } from "../../test/support/harness/server-process.ts";
import { h2loadGenerator, hasH2load } from "../h2load.ts";
import { measure, type Plan } from "../measure.ts";
import { selectRows } from "../rows.ts";
import { putKeys } from "./preload.ts";
import type { Bout, Figure, Scenario, Size } from "./scenario.ts";

/** So many that the 100 handshakes hardly count. */
const requestsPerSecond = 20_000;

/** Starts a server with a second client port that wants TLS. */
export async function startSecured(
  command: ServerCommand,
  dir: string,
  flags: readonly string[] = [],
): Promise<{ readonly server: ServerProcess; readonly port: number }> {
  const authority = await TestAuthority.create("bench", dir);
  const { certFile, keyFile } = await authority.issue("server");
  const [plain, port] = [await freePort(), await freePort()];
  const urls = `http://127.0.0.1:${plain},https://127.0.0.1:${port}`;
  const server = await ServerProcess.start(command, {
    dataDir: join(dir, "data"),
    ports: { client: plain, peer: await freePort() },
    args: [
      `--listen-client-urls=${urls}`,
      `--cert-file=${certFile}`,
      `--key-file=${keyFile}`,
      ...flags,
    ],
  });
  return { server, port };
}

/** Gets and puts of clients that use TLS. */
export const tls: Scenario = {
  name: "tls",
  asked: { "gets over TLS 100×10": "≥ 1.0×", "puts over TLS 100×10": "≥ 1.0×" },
  async open(command: ServerCommand, { parentDir, seconds }: Size): Promise<Bout> {
    if (!hasH2load()) throw new Error("the load over TLS needs h2load");
    const dir = mkdtempSync(join(parentDir, "etcdx-tls-"));
    const { server, port } = await startSecured(command, dir);
    await putKeys(server, 1);
    const generator = {
      name: "h2load",
      run: (order: Parameters<typeof h2loadGenerator.run>[0]) =>
        h2loadGenerator.run({ ...order, port, isSecure: true }),
    };
    const plan: Plan = { generator, seconds, keyCount: 1, random: () => 0 };
    return {
      async round() {
        const figures: Figure[] = [];
        for (const row of selectRows("range/100x10,put/100x10")) {
          const text = `${row.operation.isWrite ? "puts" : "gets"} over TLS 100×10`;
          const sample = await measure(server, row, plan, requestsPerSecond * seconds);
          const cpu = sample.cpuMicrosPerRequest;
          figures.push(
            { row: text, value: sample.requestsPerSecond, unit: "/s", wants: "more" },
            { row: `${text}: CPU of the server for one`, value: cpu, unit: "µs", wants: "less" },
          );
        }
        return figures;
      },
      async dispose() {
        await server.dispose();
        rmSync(dir, { recursive: true, force: true });
      },
    };
  },
};
