// SPDX-License-Identifier: Apache-2.0
// The steady state at several loads, and the highest load that each server can take. One cluster can
// need the whole machine, so the servers run in turn. See bench/README.md.

import type { ServerCommand } from "../test/support/harness/server-command.ts";
import type { Options } from "./options.ts";
import { headRowOf, partOf, rowsOf, table } from "./pages.ts";
import {
  type Comparison,
  caption,
  cellsOf,
  type Figure,
  headOf,
  rowNames,
  valueIn,
} from "./report.ts";
import { repeatStarts, reportFailure } from "./starts.ts";
import { balancedOrder, geometricMean, SAMPLES_MIN } from "./statistics.ts";
import { Plane, WINDOW_SECONDS } from "./steady-plane.ts";
import { figuresByPeriod, periodText, STEADY_ROWS } from "./steady-state.ts";

/** After the first minute, that is one compaction, one revoke of a lease, and three lists. */
const DURATION_SECONDS = 90;
const SETUP_SECONDS = 15;
export const P99_MS_MAX = 50;
/** Runs of each server in the search for its highest load. */
const PROBES = { full: 3, smoke: 1 };
const LOGGED_ROWS = [STEADY_ROWS.writeP99, STEADY_ROWS.cpu, STEADY_ROWS.failures];

export const HIGHEST_ROW = `highest load with a write p99 below ${P99_MS_MAX} ms, nodes`;

/** The highest load that a server has taken, or 0, and the next one that it has not, or Infinity. */
interface Bounds {
  readonly taken: number;
  readonly missed: number;
}

const nodesText = (nodes: number) => `${nodes.toLocaleString("en-US")} nodes`;
const rowAt = (nodes: number, row: string) => `${nodesText(nodes)}: ${row}`;

/** A run that fails has no figures. That fails the benchmark, but the other runs are still published. */
async function measure(command: ServerCommand, nodes: number, options: Options): Promise<Figure[]> {
  const { duration = DURATION_SECONDS } = options;
  const name = `${command.name}, ${nodesText(nodes)}`;
  let figures: Figure[] = [];
  try {
    await using cleanup = new AsyncDisposableStack();
    const plane = await Plane.create(command, nodes, options, cleanup);
    await Plane.run([plane], duration / WINDOW_SECONDS, options);
    await plane.endLoad();
    await plane.verify();
    figures = figuresByPeriod(plane.windows, duration);
    const text = (row: string) => `${row}: ${Math.round(valueIn([figures], 0, row))}`;
    console.error(`  ${name}: ${LOGGED_ROWS.map(text).join("; ")}`);
  } catch (error) {
    options.signal.throwIfAborted();
    reportFailure(name, error);
  }
  return figures.map(({ row, value }) => ({ row: rowAt(nodes, row), value }));
}

/** A p99 has only the requests that succeeded, so none may have failed. */
export function isTaken(starts: Comparison["starts"], server: number, nodes: number): boolean {
  const values = (row: string) => starts.map((start) => valueIn(start, server, rowAt(nodes, row)));
  const hasFailures = values(STEADY_ROWS.failures).some((count) => count > 0);
  return !hasFailures && geometricMean(values(STEADY_ROWS.writeP99)) < P99_MS_MAX;
}

/** Doubles or halves the load until it has both bounds, and then tries their geometric mean. */
export async function searchHighest(
  known: ReadonlyMap<number, boolean>,
  probes: number,
  takes: (nodes: number) => Promise<boolean>,
): Promise<Bounds> {
  const loads = [...known.keys()];
  let taken = Math.max(0, ...loads.filter((nodes) => known.get(nodes)));
  let missed = Math.min(...loads.filter((nodes) => nodes > taken));
  for (let probe = 0; probe < probes; probe++) {
    const between = taken === 0 ? missed / 2 : Math.min(2 * taken, Math.sqrt(taken * missed));
    const nodes = Math.ceil(Number(between.toPrecision(2)));
    if (await takes(nodes)) taken = nodes;
    else missed = nodes;
  }
  return { taken, missed };
}

async function highestLoads({ starts }: Comparison, options: Options): Promise<string> {
  const bounds: Bounds[] = [];
  for (const [at, command] of options.commands.entries()) {
    const known = new Map(options.loads.map((nodes) => [nodes, isTaken(starts, at, nodes)]));
    const takes = async (nodes: number) =>
      isTaken([[await measure(command, nodes, options)]], 0, nodes);
    bounds.push(await searchHighest(known, PROBES[options.isSmoke ? "smoke" : "full"], takes));
  }
  const cell = (nodes: number) =>
    nodes === 0 || nodes === Infinity ? "not found" : nodes.toLocaleString("en-US");
  return table(
    ["", ...options.commands.map(({ name }) => name)],
    [
      [HIGHEST_ROW, ...bounds.map(({ taken }) => cell(taken))],
      ["next load that was tried, nodes", ...bounds.map(({ missed }) => cell(missed))],
    ],
  );
}

export function loadTable(comparison: Comparison, nodes: number): string {
  const prefix = rowAt(nodes, "");
  const rows = rowNames(comparison).filter((row) => row.startsWith(prefix));
  return table(
    headOf(comparison, nodesText(nodes)),
    rows.map((row) => [row.slice(prefix.length), ...cellsOf(comparison, row)]),
  );
}

/** The published section: its caption, the rows of each load, and those of the highest loads. */
export function readCurve(page: string) {
  const [text = "", ...tables] = partOf(page, "curve").trim().split("\n\n");
  const highest = tables.pop() ?? "";
  const loads = tables.map((own) => ({
    nodes: Number(headRowOf(own)[0]?.replace(/\D/g, "")),
    rows: rowsOf(own),
  }));
  return { caption: text, names: headRowOf(highest).slice(1), loads, highest: rowsOf(highest) };
}

export function listCurve() {
  return [{ name: "curve", text: "the steady state at several loads, and the highest load" }];
}

export function curveSeconds({ starts = SAMPLES_MIN, duration, loads, commands }: Options): number {
  const runs = commands.length * (starts * loads.length + PROBES.full);
  return runs * ((duration ?? DURATION_SECONDS) + SETUP_SECONDS);
}

export async function runCurve(_names: readonly string[], options: Options): Promise<string> {
  const { commands, loads, starts = SAMPLES_MIN, duration = DURATION_SECONDS } = options;
  const comparison = await repeatStarts("curve", { ...options, starts }, async (start) => {
    const figures = commands.map((): Figure[] => []);
    for (const [turn, nodes] of loads.entries()) {
      for (const [at, command] of balancedOrder([...commands.entries()], start + turn)) {
        figures[at]?.push(...(await measure(command, nodes, options)));
      }
    }
    return figures;
  });
  return [
    caption(`Three members, ${periodText(duration)}`, comparison),
    ...loads.map((nodes) => loadTable(comparison, nodes)),
    await highestLoads(comparison, options),
  ].join("\n\n");
}
