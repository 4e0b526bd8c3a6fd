// SPDX-License-Identifier: Apache-2.0
// A light load for long enough to show members that have been running. See bench/method.md.

import { drawChart } from "../chart.ts";
import type { Options } from "../options.ts";
import { updatePage } from "../pages.ts";
import { among, type Comparison, caption, type Figure, prefixTable, valueIn } from "../report.ts";
import { allEnded, repeatStarts } from "../starts.ts";
import { geometricMean } from "../statistics.ts";
import { Plane, WINDOW_SECONDS } from "../steady-plane.ts";
import { STEADY_ROWS } from "../steady-state.ts";
import { DAY_ROWS, ProbedCluster } from "./probed-cluster.ts";

const DEFAULTS = { starts: 1, nodes: 100, duration: 1200 };
const LAST_MINUTES = 5;
const SETUP_SECONDS = 20;
const SIZES = [
  { name: "day-one", text: "one member", members: 1 },
  { name: "day-three", text: "three members", members: 3 },
];
const CHART = "bench/day.svg";
const CHART_ROWS = [STEADY_ROWS.cpu, STEADY_ROWS.writeP99, ...Object.values(DAY_ROWS)];

type Sizes = typeof SIZES;
/** From one full minute to another. */
type Period = readonly [number, number];

const minutesOf = ({ duration = DEFAULTS.duration }: Options) => Math.ceil(duration / 60);
const eachMinute = (length: number) => Array.from({ length }, (_, at): Period => [at, at + 1]);
const titleOf = (size: string, [from, to]: Period) =>
  `${size}, ${from + 1 === to ? "minute" : `minutes ${from + 1} to`} ${to}`;

/** The first minute, and the last ones. */
function reportedPeriods(minutes: number): Period[] {
  const last: Period = [Math.max(1, minutes - LAST_MINUTES), minutes];
  return minutes > 1 ? [[0, 1], last] : [[0, 1]];
}

export const listDay = () =>
  SIZES.map(({ name, text }) => ({ name, text: `${text} under a light load, for 20 minutes` }));

export const daySeconds = (options: Options) =>
  (options.starts ?? DEFAULTS.starts) * (60 * minutesOf(options) + SETUP_SECONDS);

/** All clusters run at the same time. */
async function measure(sizes: Sizes, nodes: number, options: Options): Promise<Figure[][]> {
  await using cleanup = new AsyncDisposableStack();
  const ofServers = await allEnded(
    options.commands.map((command) =>
      allEnded(
        sizes.map(({ members }) =>
          ProbedCluster.create(command, { members, nodes }, options, cleanup),
        ),
      ),
    ),
  );
  const [clusters, minutes] = [ofServers.flat(), minutesOf(options)];
  const planes = clusters.map(({ plane }) => plane);
  for (let minute = 0; minute <= minutes; minute++) {
    if (minute > 0) await Plane.run(planes, 60 / WINDOW_SECONDS, options, minute);
    for (const cluster of clusters) cluster.mark();
  }
  await Promise.all(planes.map((plane) => plane.endLoad()));
  await Promise.all(planes.map((plane) => plane.verify()));
  const periods = [...eachMinute(minutes), ...reportedPeriods(minutes)];
  const figures = (cluster: ProbedCluster, at: number) =>
    periods.flatMap((period) => {
      const title = titleOf(sizes[at]?.text ?? "", period);
      return cluster
        .figures(...period)
        .map(({ row, value }) => ({ row: `${title}: ${row}`, value }));
    });
  return ofServers.map((own) => own.flatMap(figures));
}

function chartOf({ names, starts }: Comparison, text: string, minutes: readonly Period[]): string {
  const value = (server: number, row: string) =>
    geometricMean(starts.map((start) => valueIn(start, server, row)));
  const panels = CHART_ROWS.flatMap((row) =>
    SIZES.map((size) => ({
      title: `${size.text}: ${row.replace(/ of (all members|a member)/, "")}`,
      values: names.map((_, at) =>
        minutes.map((it) => value(at, `${titleOf(size.text, it)}: ${row}`)),
      ),
    })),
  );
  const positions = minutes.map(([, to]) => to);
  return drawChart({ caption: text, names, unit: "minute", positions, panels });
}

export async function runDay(names: readonly string[], options: Options): Promise<string> {
  const { starts = DEFAULTS.starts, nodes = DEFAULTS.nodes } = options;
  const [sizes, minutes] = [SIZES.filter(({ name }) => names.includes(name)), minutesOf(options)];
  const all = await repeatStarts("day", { ...options, starts }, () =>
    measure(sizes, nodes, options),
  );
  const clusters = sizes.length * all.names.length;
  const text = caption(`The load of ${nodes} nodes, on ${clusters} clusters at once`, all);
  const titles = sizes.flatMap((size) =>
    reportedPeriods(minutes).map((it) => titleOf(size.text, it)),
  );
  const section = (shown: Comparison) =>
    [text, ...titles.map((title) => prefixTable(shown, title))].join("\n\n");
  if (!options.updatesDocs) return section(all);
  // Further references, such as the last release, are only printed.
  console.log(`\n${section(all)}`);
  const published = among(all, (at) => at < 2);
  updatePage(CHART, () => chartOf(published, text, eachMinute(minutes)));
  return section(published);
}
