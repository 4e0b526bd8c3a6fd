// SPDX-License-Identifier: Apache-2.0
// The chart of the steady state, drawn from its published tables.

import { drawChart } from "./chart.ts";
import { readCurve } from "./curve.ts";
import { STEADY_ROWS } from "./steady-state.ts";

/** `page` is bench/README.md. */
export function curveChart(page: string): string {
  const { caption, names, loads } = readCurve(page);
  const valuesOf = (row: string) => {
    const cells = loads.map(({ rows }) => rows.find(([name]) => name === row) ?? []);
    return names.map((_, at) =>
      cells.map((own) => Number(own[at + 1]?.replaceAll(",", "") || NaN)),
    );
  };
  const { memory, cpu } = STEADY_ROWS;
  const panels = [
    { title: memory, values: valuesOf(memory) },
    { title: cpu, values: valuesOf(cpu) },
  ];
  const positions = loads.map(({ nodes }) => nodes);
  const labels = names.map((name) => name.replaceAll("`", ""));
  return drawChart({ caption, names: labels, unit: "load, nodes", positions, panels });
}
