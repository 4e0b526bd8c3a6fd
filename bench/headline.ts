// SPDX-License-Identifier: Apache-2.0
// The README's table. It is derived from the tables of bench/README.md, since the parts that write
// those may run separately.

import { MEDIAN_ROW } from "./cluster/main.ts";
import { readCurve } from "./curve.ts";
import { type Cells, partOf, rowsOf, table } from "./pages.ts";
import { NOT_KNOWN } from "./report.ts";
import { STEADY_ROWS } from "./steady-state.ts";

const { cpu, writeP99, failures } = STEADY_ROWS;
const LOAD =
  "Three members serve a simulated Kubernetes control plane, after a warm-up. The table omits results that are too noisy to compare.";
const CHART = "![Write p99 and CPU time of etcdx and etcd against the load.](bench/curve.svg)";
const DISTANT = {
  heading: "### distant-50ms",
  row: "one caller at a follower: put, ms",
  text: "[distant members](docs/tuning.md#distant-members), 50 ms round trip, `--follower-commit`: one put at a follower, ms",
};

const isKnown = ([, , , ratio = ""]: Cells): boolean => !ratio.endsWith(NOT_KNOWN);

/** The row with the highest ratio if `sign` is 1, and with the lowest if it is -1. */
function extreme(rows: readonly Cells[], sign: 1 | -1): Cells | undefined {
  const ratio = ([, , , cell = ""]: Cells) => sign * Number.parseFloat(cell.replace("**", ""));
  return rows.filter((row) => !Number.isNaN(ratio(row))).sort((a, b) => ratio(b) - ratio(a))[0];
}

function named(name: string, row: Cells | undefined): Cells[] {
  return row ? [[name, ...row.slice(1)]] : [];
}

function curveRows({ loads }: ReturnType<typeof readCurve>): Cells[] {
  const all = loads.flatMap(({ nodes, rows }) =>
    rows.map(([name = "", ...cells]) => {
      // Latencies omit failed requests, so those of either server are shown.
      const hasFailures = name.endsWith(failures) && cells.slice(0, 2).some((cell) => cell !== "0");
      const isShown =
        hasFailures || ((name === cpu || name === writeP99) && isKnown([name, ...cells]));
      return {
        row: [`${nodes.toLocaleString("en-US")} Kubernetes nodes: ${name}`, ...cells],
        isShown,
      };
    }),
  );
  const rows = all.map(({ row }) => row);
  const worst = extreme(rows.filter(isKnown), 1);
  return [
    ...all.flatMap(({ row, isShown }) => (isShown && row !== worst ? [row] : [])),
    ...named(`worst row, at ${worst?.[0]}`, worst),
  ];
}

function workloadRows(rows: readonly Cells[]): Cells[] {
  const slowest = extreme(rows.filter(isKnown), -1);
  const middle = rows.find(([name]) => name === MEDIAN_ROW);
  return [
    ...named(`saturation: median throughput of ${rows.length - 1} workloads`, middle),
    ...named(`saturation, worst row: \`${slowest?.[0]}\`, operations/s`, slowest),
  ];
}

/** The subject with its flag, and etcd. The columns of the subject without the flag are left out. */
function distantRows(rows: readonly Cells[]): Cells[] {
  return rows
    .filter(([name]) => name === DISTANT.row)
    .map(([, own = "", , etcd = "", , ratio = ""]) => [DISTANT.text, own, etcd, ratio]);
}

const withoutNode = (text: string): string => text.replace(/, Node \S+$/, "");

/** It has only the parts that were measured on this machine, with any version of Node. */
export function headline(page: string, machine: string): string {
  const cpus = withoutNode(machine);
  const isHere = (caption: string) => withoutNode(caption).endsWith(` on ${cpus}`);
  const curve = readCurve(page);
  const [caption = "", workloads = ""] = partOf(page, "workloads").trim().split("\n\n");
  const [, distant = ""] = page.split(`${DISTANT.heading}\n\n`);
  const [distantCaption = "", distantTable = ""] = distant.split("\n\n");
  const shared = `Servers and clients share one machine (CPUs: ${cpus}).`;
  const rows = [
    ...(isHere(curve.caption) ? curveRows(curve) : []),
    ...(isHere(caption) ? workloadRows(rowsOf(workloads)) : []),
    ...(isHere(distantCaption) ? distantRows(rowsOf(distantTable)) : []),
  ];
  return [
    ...(isHere(curve.caption) ? [`${shared} ${LOAD}`, CHART] : [shared]),
    table(["", "etcdx", "etcd", "ratio (95 % interval)"], rows),
  ].join("\n\n");
}
