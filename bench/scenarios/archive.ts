// SPDX-License-Identifier: Apache-2.0

import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { ServerCommand } from "../../test/support/harness/server-command.ts";
import { ServerProcess } from "../../test/support/harness/server-process.ts";
import { runProgram } from "../run-program.ts";
import type { Figure, Scenario, Size } from "./scenario.ts";
import { putsUntil } from "./steady-load.ts";

const LOAD = { connections: 64, inFlight: 1 };
const KEYS = 100_000;
/** The load lasts this many times the length of a burst, so that it includes archive intervals. */
const BURSTS = 4;

async function puts(command: ServerCommand, args: readonly string[], { seconds }: Size) {
  const server = await ServerProcess.start(command, { args });
  try {
    if (args.length > 0) await server.logged("made a backup");
    const summary = await putsUntil(server, LOAD, KEYS, delay(seconds * BURSTS * 1000));
    await server.kill("SIGTERM");
    return summary;
  } finally {
    await server.dispose();
  }
}

async function round(command: ServerCommand, size: Size): Promise<Figure[]> {
  if (command.name !== "etcdx") return [];
  const plain = await puts(command, [], size);
  const perSecond = plain.count / (size.seconds * BURSTS);
  const figures: Figure[] = [
    { row: "puts without archive", value: perSecond, unit: "/s", wants: "more" },
  ];
  const directory = mkdtempSync(join(size.parentDir, "etcdx-bench-archive-"));
  try {
    const backups = join(directory, "backups");
    const flags = [`--backup-dir=${backups}`, "--archive", `--audit-log=${directory}/audit.log`];
    const both = await puts(command, [...flags, "--log-level=info"], size);
    const restore = ["util", "snapshot", "restore", `--from=${backups}`, "--to=latest"];
    const words = [...command.words.slice(0, -1), ...restore, `--data-dir=${directory}/restored`];
    const { millis, residentMegabytes } = await runProgram(words);
    const row = "with archive and audit log";
    return [
      ...figures,
      { row: `${row}: throughput`, value: both.count / plain.count, unit: "×", wants: "more" },
      { row: `${row}: p99`, value: both.p99Micros / plain.p99Micros, unit: "×", wants: "less" },
      { row: "restore: entries", value: (1000 * both.count) / millis, unit: "/s", wants: "more" },
      { row: "restore: resident", value: residentMegabytes, unit: "MB", wants: "less" },
    ];
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** What the archive and the audit log cost one member, and how fast the archive is restored. */
export const archive: Scenario = {
  name: "archive",
  asked: {
    "with archive and audit log: throughput": "≥ 0.95",
    "with archive and audit log: p99": "≤ 1.05",
    "restore: entries": "≥ 50,000 /s",
  },
  open: async (command, size) => ({ round: () => round(command, size), dispose: async () => {} }),
};
