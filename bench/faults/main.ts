// SPDX-License-Identifier: Apache-2.0
// `npm run bench -- faults`. See bench/fault-comparison.md.

import { appendFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import manifest from "../../package.json" with { type: "json" };
import type { ServerCommand } from "../../test/support/harness/server-command.ts";
import { type Options, OUT_DIR } from "../options.ts";
import { MACHINE, replacePart, table, updatePage } from "../pages.ts";
import { isEtcdx, shipped, withFlags } from "../servers.ts";
import { CASES, FAULTS, type FaultCase } from "./cases.ts";
import {
  formatComparisons,
  mergeComparisons,
  type Results,
  type Role,
  type RowResult,
} from "./comparisons.ts";
import { repeatUnsettled } from "./repeat.ts";
import type { Outcome } from "./report.ts";
import { hasNamespaces, runTogether, type Trial } from "./together.ts";

const REDIRECT = "--redirect-clients";

/** The harness would set two client threads. Unless others are given, the machine's default applies. */
function configured(command: ServerCommand): ServerCommand {
  const isChosen = command.words.some((word) => word.startsWith("--client-threads"));
  return shipped(
    isEtcdx(command) && !isChosen ? withFlags(command, "--client-threads=-1") : command,
  );
}

interface RowTrial extends Trial {
  readonly role: Role;
}

function trialsOf({ name, load }: FaultCase, options: Options): RowTrial[] {
  const [subject, reference] = options.commands;
  const redirecting = subject && {
    ...withFlags(subject, REDIRECT),
    name: `${subject.name} ${REDIRECT}`,
  };
  const servers = [
    ["subject", subject],
    ["reference", reference],
    ["redirecting", options.comparesRedirect ? redirecting : undefined],
    ["baseline", load === "go" ? options.baseline : undefined],
  ] as const;
  return servers.flatMap(([role, server]) =>
    server ? [{ name, role, server: configured(server) }] : [],
  );
}

/**
 * Groups of trials that run concurrently. The servers of a row are together, unless it runs alone.
 * The kube-apiservers of one row leave no CPU time for another row.
 */
export function schedule(cases: readonly FaultCase[], options: Options): RowTrial[][] {
  const trials = (row: FaultCase) => trialsOf(row, options);
  const {
    go = [],
    kubernetes = [],
    alone = [],
  } = Object.groupBy(cases, ({ fault, load }) => (fault.runsAlone ? "alone" : load));
  const size = options.parallel ?? availableParallelism();
  const groups: RowTrial[][] = [];
  while (go.length > 0) groups.push(go.splice(0, size).flatMap(trials));
  return [...groups, ...kubernetes.map(trials), ...alone.flatMap(trials).map((trial) => [trial])];
}

function publishRows(results: Results, { commands, warmPuts }: Options): void {
  const warmUp = warmPuts === undefined ? "" : `, a warm-up of ${warmPuts} puts`;
  const run = `${manifest.version} / ${commands[1]?.name}, ${MACHINE}${warmUp}`;
  const order = CASES.map(({ name }) => name);
  const faults = FAULTS.map(({ name, text }) => [name, text]);
  updatePage("bench/fault-comparison.md", (page) =>
    replacePart(mergeComparisons(page, results, order, run), "faults", () =>
      table(["fault", "what happens"], faults, "---"),
    ),
  );
}

export function listFaults() {
  return CASES.map(({ name, fault }) => ({ name, text: fault.text }));
}

/** Prints the outcome of a trial, and appends it to bench/out/faults.jsonl. */
function record(
  { name, role, server }: RowTrial,
  outcome: Outcome<unknown>,
  seconds: number,
): void {
  const line = { time: new Date(), name, role, server: server.name, seconds, outcome };
  appendFileSync(join(OUT_DIR, "faults.jsonl"), `${JSON.stringify(line)}\n`);
  const text =
    outcome.kind === "measured"
      ? `${outcome.evidence}; ${outcome.busyPercent} % busy`
      : outcome.reason;
  console.error(`  ${name}, ${server.name} (${seconds} s): ${text}`);
  if (outcome.kind === "failed") process.exitCode = 1;
  if (outcome.kind === "skipped") console.error(`SKIPPED: ${name}: ${outcome.reason}`);
}

export async function compareFaults(names: readonly string[], options: Options): Promise<void> {
  if (!hasNamespaces()) return;
  const cases = CASES.filter(({ name }) => names.includes(name));
  const rows = cases.map((row) => ({ ...row, outcomes: {} as RowResult<unknown>["outcomes"] }));
  const completeRows = (): Results => {
    const complete = rows.filter((row) =>
      trialsOf(row, options).every(({ role }) => role in row.outcomes),
    );
    // The load of a row determines the shape of its outcomes.
    return { go: [], kubernetes: [], ...Object.groupBy(complete, ({ load }) => load) } as Results;
  };
  try {
    for (const trials of schedule(cases, options)) {
      const startMs = performance.now();
      const outcomes = await repeatUnsettled(
        () => runTogether<Outcome<unknown>>(trials, options),
        console.error,
      );
      for (const [at, trial] of trials.entries()) {
        const [row, outcome] = [rows.find(({ name }) => name === trial.name), outcomes[at]];
        if (row === undefined || outcome === undefined) continue;
        row.outcomes[trial.role] = outcome;
        record(trial, outcome, Math.round((performance.now() - startMs) / 1000));
      }
      // After each group, so that an interrupted run keeps its rows.
      if (options.updatesDocs) publishRows(completeRows(), options);
    }
  } finally {
    console.log(`\n${formatComparisons(completeRows())}`);
  }
}
