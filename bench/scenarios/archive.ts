// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { runProgram } from "../run-program.ts";
import { toolOf } from "../servers.ts";
import { startMember } from "./members.ts";
import type { Scenario, ScenarioContext } from "./scenario.ts";
import { putsUntil } from "./steady-load.ts";

const CONNECTIONS = 64;
const SECONDS_FACTOR = 4;

async function puts(context: ScenarioContext, args: readonly string[]) {
  const { server } = await startMember(context, { args });
  if (args.length > 0) await server.logged("made a backup");
  const seconds = context.seconds * SECONDS_FACTOR;
  const summary = await putsUntil(server, context.keys, delay(seconds * 1000), CONNECTIONS);
  await server.kill("SIGTERM");
  return { ...summary, perSecond: summary.count / seconds };
}

export const archive: Scenario = {
  name: "archive",
  text: "64 clients write to one member for 6 s, without and then with `--archive` and `--audit-log`. Then the archive is restored.",
  needsEtcdx: true,
  seconds: 20,
  isOptional: true,
  async round(context) {
    const { command, directory } = context;
    const backups = join(directory, "backups");
    const flags = [`--backup-dir=${backups}`, "--archive", `--audit-log=${directory}/audit.log`];
    const plain = await puts(context, []);
    const both = await puts(context, [...flags, "--log-level=info"]);
    const restore = ["snapshot", "restore", `--from=${backups}`, "--to=latest"];
    const target = `--data-dir=${directory}/restored`;
    const { millis } = await runProgram([...toolOf(command, "util"), ...restore, target]);
    return [
      { row: "puts per second without", value: plain.perSecond },
      { row: "puts per second with both", value: both.perSecond },
      { row: "put p99 without, ms", value: plain.p99Micros / 1000 },
      { row: "put p99 with both, ms", value: both.p99Micros / 1000 },
      { row: "restored entries per second", value: (1000 * both.count) / millis },
    ];
  },
};
