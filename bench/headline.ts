// SPDX-License-Identifier: Apache-2.0
// The README's table. It is derived from the tables of bench/README.md, since the parts that write
// those may run separately.

import { MEDIAN_ROW } from "./cluster/main.ts";
import { type Cells, partOf, rowsOf, table } from "./pages.ts";
import { FIRST_MINUTE, STEADY_ROWS } from "./steady-state.ts";

const { cpu, writeP99, list, memory, failures } = STEADY_ROWS;
const STEADY_SHOWN: readonly string[] = [cpu, writeP99, list, memory, FIRST_MINUTE + writeP99];

/** The caption and the first table of a part, if it was measured on this machine. */
function measured(page: string, part: string, machine: string) {
  const [caption = "", first = ""] = partOf(page, part).trim().split("\n\n");
  const isHere = caption.endsWith(` on ${machine}.`);
  const conditions = caption.slice(0, caption.indexOf(";")).toLowerCase();
  return { conditions, rows: isHere ? rowsOf(first) : [] };
}

/** The row with the highest ratio if `sign` is 1, and with the lowest if it is -1. */
function extreme(rows: readonly Cells[], sign: 1 | -1): Cells | undefined {
  const ratio = ([, , , cell = ""]: Cells) => sign * Number.parseFloat(cell.replace("**", ""));
  return rows.filter((row) => !Number.isNaN(ratio(row))).sort((a, b) => ratio(b) - ratio(a))[0];
}

/** Failures usually have no ratio, so they could never be the worst row. */
function isShown([name = "", ours]: Cells): boolean {
  return STEADY_SHOWN.includes(name) || (name.endsWith(failures) && ours !== "0");
}

export function headline(page: string, machine: string): string {
  const steady = measured(page, "steady", machine);
  const workloads = measured(page, "workloads", machine).rows;
  const worst = extreme(steady.rows, 1);
  const slowest = extreme(workloads, -1);
  const named = (name: string, row: Cells | undefined) => (row ? [[name, ...row.slice(1)]] : []);
  const rows = [
    ...steady.rows.flatMap((row) => {
      if (row === worst) return named(`steady load, worst row: ${row[0]}`, row);
      return isShown(row) ? named(`steady load: ${row[0]}`, row) : [];
    }),
    ...named(
      `saturation: median throughput of ${workloads.length - 1} workloads`,
      workloads.find(([name]) => name === MEDIAN_ROW),
    ),
    ...named(`saturation, worst row: \`${slowest?.[0]}\`, operations/s`, slowest),
  ];
  const load = `The steady load imitates Kubernetes: ${steady.conditions}.`;
  return [
    `Servers and clients share one machine (CPUs: ${machine}). ${steady.rows.length > 0 ? load : ""}`.trim(),
    table(["", "etcdx", "etcd", "ratio (95 % interval)"], rows),
  ].join("\n\n");
}
