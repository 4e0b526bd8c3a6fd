// SPDX-License-Identifier: Apache-2.0
// The steady state at several loads. One cluster can need the whole machine, so the servers run in turn.
// See bench/method.md.

import type { ServerCommand } from "../test/support/harness/server-command.ts";
import { DEVICE_ROWS, deviceWrites } from "./device-writes.ts";
import type { Options } from "./options.ts";
import { headRowOf, optionalPartOf, rowsOf, tablesOf } from "./pages.ts";
import { caption, type Figure, prefixTable, valueIn } from "./report.ts";
import { newDirectory, repeatStarts, reportFailure } from "./starts.ts";
import { balancedOrder, SAMPLES_MIN, sum } from "./statistics.ts";
import { Plane, WINDOW_SECONDS } from "./steady-plane.ts";
import { figuresByPeriod, LONG_RUN_SECONDS, periodText, STEADY_ROWS } from "./steady-state.ts";
import { slowestSyncMs } from "./sync-probe.ts";

/** After the first minute, that is one compaction, one revoke of a lease, and three lists. */
const DURATION_SECONDS = 90;
/** Up to this load, Node needs minutes to optimize the code, so the runs are long. */
const LIGHT_NODES_MAX = 400;
const SETUP_SECONDS = 15;
const WRITTEN_ROW = `whole run: ${DEVICE_ROWS.deviceBytes}`;
const SYNC_ROW = "whole run: slowest sync of a plain file, ms";
const LOGGED_ROWS = [STEADY_ROWS.writeP99, SYNC_ROW, STEADY_ROWS.cpu, STEADY_ROWS.failures];

const nodesText = (nodes: number) => `${nodes.toLocaleString("en-US")} nodes`;
const rowAt = (nodes: number, row: string) => `${nodesText(nodes)}: ${row}`;
const durationAt = (nodes: number, { duration }: Options) =>
  duration ?? (nodes <= LIGHT_NODES_MAX ? LONG_RUN_SECONDS : DURATION_SECONDS);

/** A run that fails has no figures. That fails the benchmark, but the other runs are still published. */
async function measure(command: ServerCommand, nodes: number, options: Options): Promise<Figure[]> {
  const duration = durationAt(nodes, options);
  const name = `${command.name}, ${nodesText(nodes)}`;
  let figures: Figure[] = [];
  try {
    await using cleanup = new AsyncDisposableStack();
    const plane = await Plane.create(command, nodes, options, cleanup);
    const [beganMs, before] = [performance.now(), deviceWrites(options.parentDir)];
    const syncMs = await slowestSyncMs(newDirectory(options.parentDir, cleanup), () =>
      Plane.run([plane], duration / WINDOW_SECONDS, options),
    );
    const bytes = deviceWrites(options.parentDir).deviceBytes - before.deviceBytes;
    const written = { row: WRITTEN_ROW, value: bytes / (performance.now() - beganMs) };
    await plane.endLoad();
    await plane.verify();
    figures = [
      ...figuresByPeriod(plane.windows, duration),
      written,
      { row: SYNC_ROW, value: syncMs },
    ];
    const text = (row: string) => `${row}: ${Math.round(valueIn([figures], 0, row))}`;
    console.error(`  ${name}: ${LOGGED_ROWS.map(text).join("; ")}`);
  } catch (error) {
    options.signal.throwIfAborted();
    reportFailure(name, error);
  }
  return figures.map(({ row, value }) => ({ row: rowAt(nodes, row), value }));
}

/** The published section: its caption, and the rows of each load. */
export function readCurve(page: string) {
  const part = optionalPartOf(page, "curve").trim();
  const [[text = ""], tables] = [part.split("\n\n"), tablesOf(part)];
  const names = headRowOf(tables[0] ?? "").filter(
    (name, at) => at > 0 && !name.startsWith("ratio"),
  );
  const loads = tables.map((own) => ({
    nodes: Number(headRowOf(own)[0]?.replace(/\D/g, "")),
    rows: rowsOf(own),
    text: own,
  }));
  return { caption: text, names, loads };
}

export function listCurve() {
  return [{ name: "curve", text: "the steady state at several loads" }];
}

export function curveSeconds(options: Options): number {
  const { starts = SAMPLES_MIN, loads, commands } = options;
  const seconds = sum(loads.map((nodes) => durationAt(nodes, options) + SETUP_SECONDS));
  return commands.length * starts * seconds;
}

export async function runCurve(_names: readonly string[], options: Options): Promise<string> {
  const { commands, loads, starts = SAMPLES_MIN } = options;
  const comparison = await repeatStarts("curve", { ...options, starts }, async (start) => {
    const figures = commands.map((): Figure[] => []);
    for (const [turn, nodes] of loads.entries()) {
      for (const [at, command] of balancedOrder([...commands.entries()], start + turn)) {
        figures[at]?.push(...(await measure(command, nodes, options)));
      }
    }
    return figures;
  });
  const periods = loads.map(
    (nodes) => `${periodText(durationAt(nodes, options))} at ${nodesText(nodes)}`,
  );
  return [
    caption(`Three members, ${periods.join(", ")}`, comparison),
    ...loads.map((nodes) => prefixTable(comparison, nodesText(nodes))),
  ].join("\n\n");
}
