// SPDX-License-Identifier: Apache-2.0
// `npm run bench -- faults`. See bench/method.md.

import { appendFileSync } from "node:fs";
import { join } from "node:path";
import type { ServerCommand } from "../../test/support/harness/server-command.ts";
import { HEADLINE_FAULTS, updateHeadline } from "../headline.ts";
import { type Options, OUT_DIR } from "../options.ts";
import { readPage, replacePart, table, updatePage, VERSION_AND_MACHINE } from "../pages.ts";
import { isEtcdx, shipped, withFlags } from "../servers.ts";
import { balancedOrder } from "../statistics.ts";
import { CASES, FAULTS, type FaultCase } from "./cases.ts";
import {
  formatComparisons,
  mergeComparisons,
  type Results,
  type Role,
  type RowResult,
} from "./comparisons.ts";
import { medianOutcome } from "./median-outcome.ts";
import { repeatUnsettled } from "./repeat.ts";
import type { Outcome } from "./report.ts";
import { worseRows } from "./summary.ts";
import { hasNamespaces, runTogether, type Trial } from "./together.ts";

const [PAGE, METHOD] = ["bench/fault-comparison.md", "bench/method.md"];
const REDIRECT = "--redirect-clients";
const EARLY_APPLY = "--early-apply";
/** A published row has so many runs if the README shows it, or if its first run is worse than etcd's. */
const PROMINENT_RUNS = 3;

/** They turn off the defaults whose gain a row measures. */
const WITHOUT = { [REDIRECT]: "false", [EARLY_APPLY]: "false" };

function configured(command: ServerCommand, isComparison: boolean): ServerCommand {
  const flags = Object.entries(isComparison ? WITHOUT : {})
    .filter(([name]) => isEtcdx(command) && !command.words.some((word) => word.startsWith(name)))
    .map((pair) => pair.join("="));
  return { ...shipped(withFlags(command, ...flags)), hasDefaultThreads: true };
}

interface RowTrial extends Trial {
  readonly role: Role;
}

function trialsOf({ name, load }: FaultCase, options: Options): RowTrial[] {
  const [subject, reference] = options.commands;
  const flagged = (flag: string) =>
    subject && { ...withFlags(subject, flag), name: `${subject.name} ${flag}` };
  const isEarly = load === "early";
  const redirects = load === "kubernetes" || (options.comparesRedirect && !isEarly);
  const servers = [
    ["subject", subject],
    ["reference", reference],
    ["redirecting", redirects ? flagged(REDIRECT) : undefined],
    ["early", isEarly ? flagged(EARLY_APPLY) : undefined],
    ["baseline", load === "go" ? options.baseline : undefined],
  ] as const;
  const trials = servers.flatMap(([role, server]) =>
    server ? [{ name, role, server: configured(server, redirects || isEarly) }] : [],
  );
  const length = options.starts ?? 1;
  return Array.from({ length }, (_, run) => balancedOrder(trials, run)).flat();
}

/** Groups of trials that run concurrently. A kube-apiserver leaves no CPU time for another cluster. */
export function schedule(cases: readonly FaultCase[], options: Options): RowTrial[][] {
  const { shared = [], alone = [] } = Object.groupBy(cases, ({ fault, load }) =>
    fault.runsAlone || load === "kubernetes" ? "alone" : "shared",
  );
  const trials = (rows: readonly FaultCase[]) => rows.flatMap((row) => trialsOf(row, options));
  const size = options.parallel ?? 1;
  const groups: RowTrial[][] = [];
  for (const rest = trials(shared); rest.length > 0;) groups.push(rest.splice(0, size));
  return [...groups, ...trials(alone).map((trial) => [trial])];
}

function publishRows(results: Results, { commands, warmPuts, starts = 1 }: Options): void {
  const warmUp = warmPuts === undefined ? "" : `, a warm-up of ${warmPuts} puts`;
  const runs = starts > 1 ? `medians of ${starts} runs` : "single runs";
  const run = `${VERSION_AND_MACHINE}, beside ${commands[1]?.name}; ${runs}${warmUp}`;
  const order = CASES.map(({ name }) => name);
  const faults = FAULTS.map(({ name, text }) => [name, text]);
  updatePage(PAGE, (page) => mergeComparisons(page, results, order, run));
  const descriptions = table(["fault", "what happens"], faults, "---");
  updatePage(METHOD, (page) => replacePart(page, "faults", () => descriptions));
  updateHeadline();
}

export function listFaults() {
  return CASES.map(({ name, fault, load }) => ({
    name,
    text: fault.text,
    isOptional: load !== "go",
  }));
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
  await measureRows(names, options);
  if (!options.updatesDocs || (options.starts ?? 1) >= PROMINENT_RUNS) return;
  const prominent = [...HEADLINE_FAULTS, ...worseRows(readPage(PAGE))];
  const repeated = names.filter((name) => prominent.includes(name));
  await measureRows(repeated, { ...options, starts: PROMINENT_RUNS });
}

async function measureRows(names: readonly string[], options: Options): Promise<void> {
  const cases = CASES.filter(({ name }) => names.includes(name));
  const ended: (RowTrial & { readonly outcome: Outcome<unknown> })[] = [];
  const completeRows = (): Results => {
    const complete = cases.flatMap((row) => {
      const own = ended.filter(({ name }) => name === row.name);
      if (own.length < trialsOf(row, options).length) return [];
      const outcomes: RowResult<unknown>["outcomes"] = {};
      for (const [role, runs] of Map.groupBy(own, (trial) => trial.role))
        outcomes[role] = medianOutcome(runs.map(({ outcome }) => outcome));
      return { ...row, outcomes };
    });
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
        const outcome = outcomes[at];
        if (outcome === undefined) continue;
        ended.push({ ...trial, outcome });
        record(trial, outcome, Math.round((performance.now() - startMs) / 1000));
      }
      // After each group, so that an interrupted run keeps its rows.
      if (options.updatesDocs) publishRows(completeRows(), options);
    }
  } finally {
    console.log(`\n${formatComparisons(completeRows())}`);
  }
}
