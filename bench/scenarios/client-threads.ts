// SPDX-License-Identifier: Apache-2.0

import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { ServerCommand } from "../../test/support/harness/server-command.ts";
import { h2loadGenerator } from "../h2load.ts";
import { measure, type Plan } from "../measure.ts";
import { mainThreadCpuMicros } from "../process-cpu.ts";
import { selectRows } from "../rows.ts";
import { putKeys } from "./preload.ts";
import type { Bout, Figure, Scenario, Size } from "./scenario.ts";
import { startSecured } from "./secured-server.ts";

const THREADS = 2;
const requestsPerSecond = 15_000;

/**
 * What the member's own thread spends on a request: with threads for clients, that and not a rate on
 * two processors says how far a member scales.
 */
export const clientThreads: Scenario = {
  name: "client-threads",
  asked: {},
  async open(command: ServerCommand, { parentDir, seconds }: Size): Promise<Bout> {
    const dirs = [0, THREADS].map(() => mkdtempSync(join(parentDir, "etcdx-threads-")));
    const isOurs = command.name === "etcdx";
    const started = await Promise.all(
      (isOurs ? [0, THREADS] : []).map(async (threads, at) => {
        const flags = [`--client-threads=${threads}`];
        const member = await startSecured(command, dirs[at] ?? "", flags);
        await putKeys(member.server, 1);
        return { ...member, threads };
      }),
    );
    return {
      async round() {
        const figures: Figure[] = [];
        for (const row of selectRows("range/100x1,put/100x1,range/100x10,put/100x10")) {
          for (const isSecure of [false, true]) {
            for (const { server, port, threads } of started) {
              const { pid } = server;
              const where = isSecure ? { port, isSecure } : {};
              const generator: Plan["generator"] = {
                name: "h2load",
                run: (order) => h2loadGenerator.run({ ...order, ...where }),
              };
              const plan: Plan = { generator, seconds, keyCount: 1, random: () => 0 };
              const before = mainThreadCpuMicros(pid);
              const count = requestsPerSecond * seconds;
              await measure(server, row, plan, count);
              const value = (mainThreadCpuMicros(pid) - before) / count;
              const name = `${row.name}${isSecure ? ", TLS" : ""}, ${threads} threads`;
              figures.push({ row: name, value, unit: "µs", wants: "less" });
            }
          }
        }
        return figures;
      },
      async dispose() {
        for (const { server } of started) await server.dispose();
        for (const dir of dirs) rmSync(dir, { recursive: true, force: true });
      },
    };
  },
};
