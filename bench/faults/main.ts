// SPDX-License-Identifier: Apache-2.0
// `npm run bench -- faults`. See docs/fault-comparison.md.

import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import manifest from "../../package.json" with { type: "json" };
import type { ServerCommand } from "../../test/support/harness/server-command.ts";
import { LineProcess } from "../line-process.ts";
import { type Options, OUT_DIR } from "../options.ts";
import { MACHINE, replacePart, table, updatePage } from "../pages.ts";
import { isEtcdx, shipped, withFlags } from "../servers.ts";
import { CASES, FAULTS, type FaultCase } from "./cases.ts";
import { repeatUnsettled } from "./repeat.ts";
import { type CaseResult, formatResults, mergeResults, type Outcome } from "./report.ts";
import type { TrialOrder } from "./trial.ts";

const NAMESPACES = ["--net", "--mount", "--pid", "--fork", "--mount-proc"];
/** As long as the timeout of a request, so that each one from the time of the fault has an outcome. */
const RECOVERY_MS = 5000;

interface Trial {
  readonly name: string;
  readonly server: ServerCommand;
}

/** The harness would set two client threads. Unless others are given, the machine's default applies. */
function configured(command: ServerCommand): ServerCommand {
  const isChosen = command.words.some((word) => word.startsWith("--client-threads"));
  return shipped(
    isEtcdx(command) && !isChosen ? withFlags(command, "--client-threads=-1") : command,
  );
}

/** Starts all clusters before any fault, so that no start disturbs a measurement. */
async function runTogether(trials: readonly Trial[], options: Options): Promise<Outcome[]> {
  options.signal.throwIfAborted();
  await using cleanup = new AsyncDisposableStack();
  const times = { faultMs: options.seconds * 1000, recoveryMs: options.isSmoke ? 0 : RECOVERY_MS };
  const children = trials.map(({ name, server }) => {
    const directory = mkdtempSync(join(options.parentDir, "etcdx-fault-"));
    cleanup.defer(() => rmSync(directory, { recursive: true, force: true }));
    const logFile = join(OUT_DIR, `${name}.${server.name.replace(/\W+/g, "-")}.log`);
    const order: TrialOrder = { ...times, name, server, directory, logFile };
    const program = [
      process.execPath,
      join(import.meta.dirname, "trial.ts"),
      JSON.stringify(order),
    ];
    const child = new LineProcess("the trial", ["unshare", ...NAMESPACES, ...program]);
    cleanup.defer(() => child.end());
    return child;
  });
  const interrupt = () => Promise.all(children.map((child) => child.end()));
  options.signal.addEventListener("abort", interrupt);
  cleanup.defer(() => options.signal.removeEventListener("abort", interrupt));
  const failed = (error: unknown) => JSON.stringify({ kind: "failed", reason: String(error) });
  const first = await Promise.all(children.map((child) => child.read().catch(failed)));
  const last = await Promise.all(
    children.map((child, at) =>
      first[at] === "ready" ? child.request("go").catch(failed) : (first[at] ?? ""),
    ),
  );
  options.signal.throwIfAborted();
  return last.map((line) => JSON.parse(line) as Outcome);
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
  updatePage("docs/fault-comparison.md", (page) =>
    replacePart(mergeResults(page, results, order, run), "faults", () =>
      table(["fault", "what happens"], faults, "---"),
    ),
  );
}

export function listFaults() {
  return CASES.map(({ name, fault }) => ({ name, text: fault.text }));
}

export async function compareFaults(names: readonly string[], options: Options): Promise<void> {
  const probe = spawnSync("unshare", [...NAMESPACES, "true"], { encoding: "utf8" });
  if (probe.status !== 0) {
    const reason = probe.error?.message ?? probe.stderr.trim();
    console.log(`SKIPPED: all faults: they need root and Linux namespaces. ${reason}`);
    return;
  }
  mkdirSync(OUT_DIR, { recursive: true });
  const results = names.map((name) => ({ name, outcomes: [] as Outcome[] }));
  for (const trials of schedule(
    CASES.filter(({ name }) => names.includes(name)),
    options,
  )) {
    const outcomes = await repeatUnsettled(() => runTogether(trials, options), console.error);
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
