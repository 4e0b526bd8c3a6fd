// SPDX-License-Identifier: Apache-2.0
// The scenarios: situations that a workload cannot show. See bench/README.md.

import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { ServerCommand } from "../../test/support/harness/server-command.ts";
import { type Total, totalsTable } from "../cluster/report.ts";
import type { Options } from "../options.ts";
import { MACHINE, publish } from "../pages.ts";
import { isEtcdx } from "../servers.ts";
import { archive } from "./archive.ts";
import { bursts } from "./bursts.ts";
import { clientThreads } from "./client-threads.ts";
import { putFlood } from "./flood.ts";
import { largeStore } from "./large-store.ts";
import { maintenance } from "./maintenance.ts";
import { memory } from "./memory.ts";
import { nodeClient } from "./node-client.ts";
import { repair } from "./repair.ts";
import { medians, violations } from "./report.ts";
import { followerRestart } from "./restarts.ts";
import type { Figure, Scenario } from "./scenario.ts";
import { tlsReconnect } from "./tls-reconnect.ts";

const SCENARIOS: readonly Scenario[] = [
  largeStore,
  maintenance,
  followerRestart,
  repair,
  bursts,
  putFlood,
  tlsReconnect,
  memory,
  archive,
  clientThreads,
  nodeClient,
];

export function listScenarios(): readonly Scenario[] {
  return SCENARIOS;
}

async function runRound(scenario: Scenario, command: ServerCommand, options: Options) {
  options.signal.throwIfAborted();
  if (scenario.needsEtcdx === true && !isEtcdx(command)) return [];
  await using cleanup = new AsyncDisposableStack();
  const directory = mkdtempSync(join(options.parentDir, "etcdx-bench-"));
  cleanup.defer(() => rmSync(directory, { recursive: true, force: true }));
  const startMs = performance.now();
  const figures = await scenario.round({ ...options, command, directory, cleanup });
  const seconds = (performance.now() - startMs) / 1000;
  console.error(`  ${scenario.name}, ${command.name}: took ${seconds.toFixed(0)} s`);
  return figures;
}

export async function runScenarios(selected: readonly string[], options: Options): Promise<void> {
  const scenarios = SCENARIOS.filter(({ name }) => selected.includes(name));
  await compare(scenarios, "scenarios", options);
}

/** Prints a table for each scenario, and returns their rows. `part` is their place on the page. */
export async function compare(scenarios: readonly Scenario[], part: string, options: Options) {
  const { commands, rounds = 1 } = options;
  const names = commands.map(({ name }) => name);
  const method =
    rounds === 1 ? "each figure is a single measurement" : `medians of ${rounds} rounds`;
  const sections = [`On ${MACHINE}; ${method}.`];
  const failures: string[] = [];
  const tables: Total[][] = [];
  for (const scenario of scenarios) {
    const servers = commands.map((command) => ({ command, figures: [] as Figure[] }));
    for (let round = 0; round < rounds; round++) {
      for (const { command, figures } of servers) {
        figures.push(...(await runRound(scenario, command, options)));
      }
    }
    const measured = servers.filter(({ figures }) => figures.length > 0);
    const rows = medians(measured.map(({ figures }) => figures));
    tables.push(rows);
    const columns = names.filter((_, at) => servers[at]?.figures.length);
    sections.push(`### ${scenario.name}`, scenario.text, totalsTable(columns, rows));
    const [subject] = servers;
    if (subject !== undefined && isEtcdx(subject.command)) {
      failures.push(...violations(subject.figures).map((text) => `${scenario.name}: ${text}`));
    }
  }
  const report = sections.join("\n\n");
  console.log(`\n${report}`);
  if (options.updatesDocs) publish("bench/README.md", part, report);
  for (const failure of failures) console.error(`Failed: ${failure}`);
  if (failures.length > 0) process.exitCode = 1;
  return tables;
}
