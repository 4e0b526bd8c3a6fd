// SPDX-License-Identifier: Apache-2.0
// The README's chart, drawn from the published tables of the curve.

import { P99_MS_MAX, readCurve } from "./curve.ts";
import { STEADY_ROWS } from "./steady-state.ts";

const PANEL = { width: 420, height: 300 };
/** The part of a panel between its axes. */
const PLOT = { left: 60, right: 390, top: 40, bottom: 245 };
/** Of the subject and the reference. The dashes tell them apart without colors. */
const STROKES = [
  { color: "#0b62c4", dashes: "none" },
  { color: "#c24e00", dashes: "7 4" },
];
const LINEAR_TICKS_MAX = 6;
/** 0.1, 0.2, 0.5, 1, 2, 5 and so on. */
const ROUND_NUMBERS = Array.from({ length: 9 }, (_, power) => 10 ** (power - 1)).flatMap((unit) =>
  [1, 2, 5].map((factor) => factor * unit),
);

type Curve = ReturnType<typeof readCurve>;

interface Axis {
  readonly ticks: readonly number[];
  /** The position of a value, in pixels. */
  at(value: number): number;
}

function axisOf(ticks: number[], from: number, to: number, scale = (value: number) => value): Axis {
  const [first, last] = [scale(ticks[0] ?? 0), scale(ticks.at(-1) ?? 1)];
  const at = (value: number) => from + ((scale(value) - first) / (last - first)) * (to - from);
  return { ticks, at: (value) => Math.round(at(value)) };
}

function linearAxis(values: readonly number[], from: number, to: number): Axis {
  const highest = Math.max(...values);
  const step = ROUND_NUMBERS.find((it) => it * LINEAR_TICKS_MAX >= highest) ?? highest;
  const ticks = Array.from({ length: Math.ceil(highest / step) + 1 }, (_, at) => at * step);
  return axisOf(ticks, from, to);
}

function logarithmicAxis(values: readonly number[], from: number, to: number): Axis {
  const first = ROUND_NUMBERS.findLastIndex((it) => it < Math.min(...values));
  const last = ROUND_NUMBERS.findIndex((it) => it > Math.max(...values));
  return axisOf(ROUND_NUMBERS.slice(first, last + 1), from, to, Math.log);
}

const label = (x: number, y: number, text: string, more = "") =>
  `<text x="${x}" y="${y}"${more && ` ${more}`}>${text}</text>`;
const rule = (y: number, color: string) =>
  `<path d="M${PLOT.left} ${y}H${PLOT.right}" stroke="${color}"/>`;
const strokeOf = (server: number) =>
  `stroke="${STROKES[server]?.color}" stroke-dasharray="${STROKES[server]?.dashes}" stroke-width="2" fill="none"`;

/** For each server, its value at each load. */
function valuesOf({ names, loads }: Curve, row: string): number[][] {
  const cells = loads.map(({ rows }) => rows.find(([name]) => name === row) ?? []);
  return names.map((_, at) => cells.map((own) => Number(own[at + 1]?.replaceAll(",", "") || NaN)));
}

function panel(curve: Curve, title: string, values: number[][], y: Axis, limit?: number): string[] {
  const loads = curve.loads.map(({ nodes }) => nodes);
  const x = linearAxis(loads, PLOT.left, PLOT.right);
  const text = (tick: number) => tick.toLocaleString("en-US");
  const line = (own: number[], server: number) => {
    const points = loads.flatMap((nodes, at) => (own[at] ? [[x.at(nodes), y.at(own[at])]] : []));
    const fill = STROKES[server]?.color;
    return [
      `<polyline points="${points.join(" ")}" ${strokeOf(server)}/>`,
      ...points.map(([cx, cy]) => `<circle cx="${cx}" cy="${cy}" r="4" fill="${fill}"/>`),
    ];
  };
  return [
    label(PLOT.left, PLOT.top - 16, title, 'font-weight="bold"'),
    ...y.ticks.flatMap((tick) => [
      rule(y.at(tick), tick === limit ? "#777" : "#ddd"),
      label(PLOT.left - 8, y.at(tick) + 4, text(tick), 'text-anchor="end"'),
    ]),
    ...x.ticks.map((it) => label(x.at(it), PLOT.bottom + 20, text(it), 'text-anchor="middle"')),
    label((PLOT.left + PLOT.right) / 2, PLOT.bottom + 40, "load, nodes", 'text-anchor="middle"'),
    ...values.flatMap(line),
  ];
}

/** `page` is bench/README.md. */
export function curveChart(page: string): string {
  const curve = readCurve(page);
  const [p99, cpu] = [valuesOf(curve, STEADY_ROWS.writeP99), valuesOf(curve, STEADY_ROWS.cpu)];
  const measured = (values: number[][]) => values.flat().filter(Number.isFinite);
  const p99Axis = logarithmicAxis([...measured(p99), P99_MS_MAX], PLOT.bottom, PLOT.top);
  const cpuAxis = linearAxis(measured(cpu), PLOT.bottom, PLOT.top);
  const [width, height] = [2 * PANEL.width, PANEL.height + 30];
  const legend = curve.names.flatMap((name, server) => {
    const left = PANEL.width - 110 + 120 * server;
    const sample = `<path d="M${left} ${PANEL.height + 8}h30" ${strokeOf(server)}/>`;
    return [sample, label(left + 38, PANEL.height + 12, name)];
  });
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" font-family="sans-serif" font-size="13" fill="#222">`,
    `<title>${curve.caption}</title>`,
    `<rect width="${width}" height="${height}" fill="#fff"/>`,
    ...panel(curve, "write p99, ms (logarithmic)", p99, p99Axis, P99_MS_MAX),
    `<g transform="translate(${PANEL.width})">`,
    ...panel(curve, STEADY_ROWS.cpu, cpu, cpuAxis),
    "</g>",
    ...legend,
    "</svg>\n",
  ].join("\n");
}
