// SPDX-License-Identifier: Apache-2.0
// The scenarios: situations that a workload cannot show. See bench/method.md.

import type { ServerCommand } from "../../test/support/harness/server-command.ts";
import type { Options } from "../options.ts";
import {
  type Comparison,
  caption,
  comparisonTable,
  type Figure,
  publishedText,
  violations,
} from "../report.ts";
import { isEtcdx } from "../servers.ts";
import { newDirectory, repeatStarts, reportFailure } from "../starts.ts";
import { balancedOrder, sum } from "../statistics.ts";
import { clientThreads } from "./client-threads.ts";
import { ctlGet } from "./ctl-get.ts";
import { putFlood } from "./flood.ts";
import { jsonGateway } from "./interfaces/json-gateway.ts";
import { library } from "./interfaces/library.ts";
import { oldRevision } from "./interfaces/old-revision.ts";
import { proxy } from "./interfaces/proxy.ts";
import { commandLine, offlineTools } from "./interfaces/tools.ts";
import { largeStore } from "./large-store.ts";
import { maintenance } from "./maintenance.ts";
import { memory } from "./memory.ts";
import { oldCluster } from "./old-cluster.ts";
import { followerRestart } from "./restarts.ts";
import type { Scenario } from "./scenario.ts";
import { slowDisks } from "./slow-disk.ts";

const SCENARIOS: readonly Scenario[] = [
  largeStore,
  maintenance,
  followerRestart,
  putFlood,
  memory,
  oldCluster,
  clientThreads,
  ctlGet,
  commandLine,
  offlineTools,
  jsonGateway,
  proxy,
  library,
  oldRevision,
  ...slowDisks,
];
const SECONDS = { full: 1.5, smoke: 0.03 };

export function listScenarios(): readonly Scenario[] {
  return SCENARIOS;
}

/** The options of one scenario, with only the servers that can run it. */
function optionsOf({ needsEtcdx, starts = 1 }: Scenario, options: Options) {
  const commands = needsEtcdx ? options.commands.filter(isEtcdx) : options.commands;
  return { ...options, commands, starts: options.starts ?? starts };
}

export function scenarioSeconds(names: readonly string[], options: Options): number {
  const secondsOf = (scenario: Scenario) => {
    const { starts, commands } = optionsOf(scenario, options);
    return scenario.seconds * starts * commands.length;
  };
  return sum(SCENARIOS.filter(({ name }) => names.includes(name)).map(secondsOf));
}

async function runRound(scenario: Scenario, command: ServerCommand, options: Options) {
  options.signal.throwIfAborted();
  await using cleanup = new AsyncDisposableStack();
  const directory = newDirectory(options.parentDir, cleanup);
  const seconds = options.isSmoke ? SECONDS.smoke : SECONDS.full;
  return await scenario.round({ ...options, seconds, command, directory, cleanup });
}

async function runScenario(scenario: Scenario, options: Options): Promise<string> {
  const { commands } = options;
  const comparison = await repeatStarts(scenario.name, options, async (start) => {
    const figures: (readonly Figure[])[] = [];
    for (const [at, command] of balancedOrder([...commands.entries()], start)) {
      figures[at] = await runRound(scenario, command, options);
    }
    return figures;
  });
  if (commands[0] !== undefined && isEtcdx(commands[0])) {
    const own = comparison.starts.flatMap(([subject = []]) => subject);
    for (const text of violations(own)) reportFailure(scenario.name, text);
  }
  const textOf = (shown: Comparison) =>
    `${caption(scenario.text.replace(/\.$/, ""), shown)}\n\n${comparisonTable(shown)}`;
  return publishedText(comparison, options.updatesDocs, textOf);
}

export async function runScenarios(names: readonly string[], given: Options): Promise<string> {
  const sections: string[] = [];
  for (const scenario of SCENARIOS.filter(({ name }) => names.includes(name))) {
    const options = optionsOf(scenario, given);
    if (options.commands.length === 0) continue;
    const text = await runScenario(scenario, options).catch((error: unknown) => {
      if (given.signal.aborted) throw error;
      reportFailure(scenario.name, error);
      return "This scenario has failed.";
    });
    sections.push(`### ${scenario.name}`, text);
  }
  return sections.join("\n\n");
}

/** The text of each scenario in a published part, with its heading. */
export function scenarioSections(part: string): Map<string, string> {
  const sections = part.split(/^(?=### )/m).map((text) => text.trim());
  return new Map(sections.map((text) => [/^### (.*)/.exec(text)?.[1] ?? "", text]));
}

/** The scenarios of `fresh`, and those of `old` that have not run again. */
export function mergeScenarios(old: string, fresh: string): string {
  const sections = new Map([...scenarioSections(old), ...scenarioSections(fresh)]);
  return SCENARIOS.flatMap(({ name }) => sections.get(name) ?? []).join("\n\n");
}
