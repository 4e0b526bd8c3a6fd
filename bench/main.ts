// SPDX-License-Identifier: Apache-2.0
// `npm run bench`. See bench/method.md.

import { backupSeconds, listBackup, runBackup } from "./backup.ts";
import { buildsSeconds, listBuilds, runBuilds } from "./builds.ts";
import { requireGoLoad } from "./cluster/go-load.ts";
import { listWorkloadRows, runWorkloads, workloadSeconds } from "./cluster/main.ts";
import { listCompiler, runCompiler } from "./compiler.ts";
import { curveSeconds, listCurve, runCurve } from "./curve.ts";
import { curveChart } from "./curve-chart.ts";
import { daySeconds, listDay, runDay } from "./day/main.ts";
import { distantSeconds, listDistant, runDistant } from "./distant.ts";
import { compareFaults, listFaults } from "./faults/main.ts";
import { comparePairs, listPairs } from "./faults/pairs/main.ts";
import { updateHeadline } from "./headline.ts";
import { historySeconds, listHistory, runHistory } from "./history.ts";
import { largeSeconds, listLarge, runLarge } from "./large/main.ts";
import { listObserver, observerSeconds, runObserver } from "./observer.ts";
import { type Options, readOptions, USAGE } from "./options.ts";
import { readPage, replacePart, SMOKE_NOTICE, updatePage } from "./pages.ts";
import { withoutUnknownRows } from "./report.ts";
import { listScenarios, mergeScenarios, runScenarios, scenarioSeconds } from "./scenarios/main.ts";
import { selectNames } from "./select.ts";
import { reportFailure } from "./starts.ts";
import { listSteadyState, runSteadyState, steadySeconds } from "./steady-state.ts";
import { stealTime } from "./steal.ts";

const [PAGE, CHART] = ["bench/README.md", "bench/curve.svg"];

interface Row {
  readonly name: string;
  readonly text: string;
  /** It runs only with `--only` or `--smoke`, and is not published. */
  readonly isOptional?: boolean;
}

interface Part {
  list(options: Options): readonly Row[];
  /** Returns the part's section of bench/README.md, if it has one. */
  run(names: readonly string[], options: Options): Promise<string> | Promise<void>;
  /** The expected duration on two idle cores. */
  seconds?(names: readonly string[], options: Options): number;
}

const PARTS: Record<Options["parts"][number], Part> = {
  steady: { list: listSteadyState, run: runSteadyState, seconds: (_, it) => steadySeconds(it) },
  curve: { list: listCurve, run: runCurve, seconds: (_, it) => curveSeconds(it) },
  day: { list: listDay, run: runDay, seconds: (_, it) => daySeconds(it) },
  workloads: { list: listWorkloadRows, run: runWorkloads, seconds: workloadSeconds },
  scenarios: { list: listScenarios, run: runScenarios, seconds: scenarioSeconds },
  distant: { list: listDistant, run: runDistant, seconds: distantSeconds },
  observer: { list: listObserver, run: runObserver, seconds: (_, it) => observerSeconds(it) },
  backup: { list: listBackup, run: runBackup, seconds: (_, it) => backupSeconds(it) },
  history: { list: listHistory, run: runHistory, seconds: historySeconds },
  builds: { list: listBuilds, run: runBuilds, seconds: (_, it) => buildsSeconds(it) },
  large: { list: listLarge, run: runLarge, seconds: (_, it) => largeSeconds(it) },
  compiler: { list: listCompiler, run: runCompiler },
  faults: { list: listFaults, run: compareFaults },
  pairs: { list: listPairs, run: comparePairs },
};

function publish(part: string, section: string): void {
  const fresh = withoutUnknownRows(section);
  const update = (old: string) => (part === "scenarios" ? mergeScenarios(old, fresh) : fresh);
  updatePage(PAGE, (page) => replacePart(page, part, update));
  if (part === "curve") updatePage(CHART, () => curveChart(readPage(PAGE)));
  updateHeadline();
}

async function main(args: string[], signal: AbortSignal): Promise<void> {
  if (args.includes("--help")) return console.log(USAGE);
  stealTime.reset();
  if (args.includes("--update-readme")) return updateHeadline();
  requireGoLoad();
  const options = readOptions(args, signal);
  const rows = options.parts.flatMap((part) =>
    PARTS[part].list(options).map((row) => ({ ...row, part })),
  );
  const all = rows.map(({ name }) => name);
  const selected = selectNames(all, options.only);
  const matching = rows.filter(({ name }) => selected.includes(name));
  if (options.listsRows) {
    for (const { name, text, isOptional } of matching) {
      console.log(`${(isOptional ? `(${name})` : name).padEnd(28)}${text}`);
    }
    return;
  }
  const runsOptional = options.only !== undefined || options.isSmoke;
  const chosen = matching.filter(({ isOptional }) => runsOptional || !isOptional);
  const parts = [...Map.groupBy(chosen, ({ part }) => part)].map(([part, own]) => ({
    part,
    names: own.map(({ name }) => name),
  }));
  for (const { part, names } of options.isSmoke ? [] : parts) {
    const seconds = PARTS[part].seconds?.(names, options);
    if (seconds) console.error(`${part}: about ${(seconds / 60).toFixed(1)} min on two idle cores`);
  }
  for (const { part, names } of parts) {
    try {
      stealTime.reset();
      const section = await PARTS[part].run(names, options);
      console.log(`\n${part}: steal time was ${stealTime.percent.toFixed(1)} %.`);
      if (typeof section !== "string") continue;
      console.log(`\n${section}\n`);
      if (options.updatesDocs) publish(part, section);
    } catch (error) {
      if (signal.aborted) throw error;
      reportFailure(part, error);
    }
  }
  if (options.isSmoke) console.log(`\n${SMOKE_NOTICE}`);
}

// The default action of these signals would leave mounts and cgroups behind.
const interrupt = new AbortController();
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => interrupt.abort());
try {
  await main(process.argv.slice(2), interrupt.signal);
} catch (error) {
  console.error(interrupt.signal.aborted ? "Interrupted." : error);
  process.exitCode = 1;
}
