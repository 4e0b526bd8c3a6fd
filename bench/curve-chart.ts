// SPDX-License-Identifier: Apache-2.0
// The README's chart, drawn from the published tables of the curve.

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
  const { writeP99, cpu } = STEADY_ROWS;
  const panels = [
    { title: "write p99, ms (logarithmic)", values: valuesOf(writeP99), isLogarithmic: true },
    { title: cpu, values: valuesOf(cpu) },
  ];
  const positions = loads.map(({ nodes }) => nodes);
  return drawChart({ caption, names, unit: "load, nodes", positions, panels });
}
