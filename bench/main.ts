// SPDX-License-Identifier: Apache-2.0
// `npm run bench`. See bench/README.md.

import { requireGoLoad } from "./cluster/go-load.ts";
import { listWorkloadRows, runWorkloads } from "./cluster/main.ts";
import { compareFaults, listFaults } from "./faults/main.ts";
import { comparePairs, listPairs } from "./faults/pairs/main.ts";
import { type Options, readOptions, USAGE } from "./options.ts";
import { SMOKE_NOTICE } from "./pages.ts";
import { listScenarios, runScenarios } from "./scenarios/main.ts";
import { listSteadyStates, runSteadyStates } from "./scenarios/steady-state.ts";
import { selectNames } from "./select.ts";

interface Part {
  list(options: Options): readonly { readonly name: string; readonly text: string }[];
  run(names: readonly string[], options: Options): Promise<void>;
}

const PARTS: Record<Options["parts"][number], Part> = {
  steady: { list: listSteadyStates, run: runSteadyStates },
  workloads: { list: listWorkloadRows, run: runWorkloads },
  scenarios: { list: listScenarios, run: runScenarios },
  faults: { list: listFaults, run: compareFaults },
  pairs: { list: listPairs, run: comparePairs },
};

async function main(args: string[], signal: AbortSignal): Promise<void> {
  if (args.includes("--help")) return console.log(USAGE);
  requireGoLoad();
  const options = readOptions(args, signal);
  const parts = options.parts.map((name) => ({ ...PARTS[name], rows: PARTS[name].list(options) }));
  const rows = parts.flatMap((part) => part.rows);
  const selected = selectNames(
    rows.map(({ name }) => name),
    options.only,
  );
  if (options.listsRows) {
    for (const { name, text } of rows) {
      if (selected.includes(name)) console.log(`${name.padEnd(28)}${text}`);
    }
    return;
  }
  for (const part of parts) {
    const names = part.rows.map(({ name }) => name).filter((name) => selected.includes(name));
    if (names.length > 0) await part.run(names, options);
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
