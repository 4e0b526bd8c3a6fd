// SPDX-License-Identifier: Apache-2.0
// `npm run bench -- faults`. See bench/fault-comparison.md.

import { availableParallelism } from "node:os";
import manifest from "../../package.json" with { type: "json" };
import type { ServerCommand } from "../../test/support/harness/server-command.ts";
import type { Options } from "../options.ts";
import { MACHINE, replacePart, table, updatePage } from "../pages.ts";
import { isEtcdx, shipped, withFlags } from "../servers.ts";
import { CASES, FAULTS, type FaultCase } from "./cases.ts";
import { repeatUnsettled } from "./repeat.ts";
import { type CaseResult, formatResults, mergeResults, type Outcome } from "./report.ts";
import { hasNamespaces, runTogether, type Trial } from "./together.ts";

/** The harness would set two client threads. Unless others are given, the machine's default applies. */
function configured(command: ServerCommand): ServerCommand {
  const isChosen = command.words.some((word) => word.startsWith("--client-threads"));
  return shipped(
    isEtcdx(command) && !isChosen ? withFlags(command, "--client-threads=-1") : command,
  );
}

/** Groups of trials that run concurrently. The servers of a row are together, unless it runs alone. */
function schedule(cases: readonly FaultCase[], options: Options): Trial[][] {
  const trialsOf = ({ name }: FaultCase): Trial[] =>
    options.commands.map((command) => ({ name, server: configured(command) }));
  const light = cases.filter(({ fault }) => fault.runsAlone !== true);
  const heavy = cases.filter(({ fault }) => fault.runsAlone === true);
  const size = options.parallel ?? availableParallelism();
  const groups: Trial[][] = [];
  while (light.length > 0) groups.push(light.splice(0, size).flatMap(trialsOf));
  return [...groups, ...heavy.flatMap(trialsOf).map((trial) => [trial])];
}

function publishRows(results: readonly CaseResult[], { commands }: Options): void {
  const run = `${manifest.version} / ${commands[1]?.name}, ${MACHINE}`;
  const order = CASES.map(({ name }) => name);
  const faults = FAULTS.map(({ name, text }) => [name, text]);
  updatePage("bench/fault-comparison.md", (page) =>
    replacePart(mergeResults(page, results, order, run), "faults", () =>
      table(["fault", "what happens"], faults, "---"),
    ),
  );
}

export function listFaults() {
  return CASES.map(({ name, fault }) => ({ name, text: fault.text }));
}

export async function compareFaults(names: readonly string[], options: Options): Promise<void> {
  if (!hasNamespaces()) return;
  const results = names.map((name) => ({ name, outcomes: [] as Outcome[] }));
  for (const trials of schedule(
    CASES.filter(({ name }) => names.includes(name)),
    options,
  )) {
    const outcomes = await repeatUnsettled(
      () => runTogether<Outcome>(trials, options),
      console.error,
    );
    for (const [at, outcome] of outcomes.entries()) {
      const trial = trials[at];
      results.find(({ name }) => name === trial?.name)?.outcomes.push(outcome);
      console.error(
        `  ${trial?.name}, ${trial?.server.name}: ${"reason" in outcome ? outcome.reason : outcome.evidence}`,
      );
      if (outcome.kind === "failed") process.exitCode = 1;
      if (outcome.kind === "skipped") console.error(`SKIPPED: ${trial?.name}: ${outcome.reason}`);
    }
    // After each group, so that an interrupted run keeps its rows.
    const complete = results.filter((each) => each.outcomes.length === options.commands.length);
    if (options.updatesDocs) publishRows(complete, options);
  }
  console.log(`\n${formatResults(results)}`);
}
