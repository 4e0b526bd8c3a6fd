// SPDX-License-Identifier: Apache-2.0
// Line charts of up to three servers, as SVG.

const COLUMNS = 2;
const PANEL = { width: 420, height: 300 };
/** The part of a panel between its axes. */
const PLOT = { left: 60, right: 390, top: 40, bottom: 245 };
/** One for each server. The dashes tell them apart without colors. */
const STROKES = [
  { color: "#0b62c4", dashes: "none" },
  { color: "#c24e00", dashes: "7 4" },
  { color: "#1a7f37", dashes: "2 3" },
];
const LINEAR_TICKS_MAX = 6;
/** 0.1, 0.2, 0.5, 1, 2, 5 and so on. */
const ROUND_NUMBERS = Array.from({ length: 9 }, (_, power) => 10 ** (power - 1)).flatMap((unit) =>
  [1, 2, 5].map((factor) => factor * unit),
);

export interface Panel {
  readonly title: string;
  /** For each server, its value at each position. */
  readonly values: readonly (readonly number[])[];
}

export interface Chart {
  readonly caption: string;
  readonly names: readonly string[];
  /** The horizontal axis, which all panels share. */
  readonly unit: string;
  readonly positions: readonly number[];
  readonly panels: readonly Panel[];
}

interface Axis {
  readonly ticks: readonly number[];
  /** The position of a value, in pixels. */
  at(value: number): number;
}

function axisOf(ticks: number[], from: number, to: number): Axis {
  const [first, last] = [ticks[0] ?? 0, ticks.at(-1) ?? 1];
  const at = (value: number) => from + ((value - first) / (last - first)) * (to - from);
  return { ticks, at: (value) => Math.round(at(value)) };
}

function linearAxis(values: readonly number[], from: number, to: number): Axis {
  const highest = Math.max(0, ...values) || 1;
  const step = ROUND_NUMBERS.find((it) => it * LINEAR_TICKS_MAX >= highest) ?? highest;
  const ticks = Array.from({ length: Math.ceil(highest / step) + 1 }, (_, at) => at * step);
  return axisOf(ticks, from, to);
}

const label = (x: number, y: number, text: string, more = "") =>
  `<text x="${x}" y="${y}"${more && ` ${more}`}>${text}</text>`;
const rule = (y: number) => `<path d="M${PLOT.left} ${y}H${PLOT.right}" stroke="#ddd"/>`;
const strokeOf = (server: number) =>
  `stroke="${STROKES[server]?.color}" stroke-dasharray="${STROKES[server]?.dashes}" stroke-width="2" fill="none"`;

function panel({ positions, unit }: Chart, { title, values }: Panel): string[] {
  const measured = values.flat().filter(Number.isFinite);
  const y = linearAxis(measured, PLOT.bottom, PLOT.top);
  const x = linearAxis(positions, PLOT.left, PLOT.right);
  const text = (tick: number) => tick.toLocaleString("en-US");
  const line = (own: readonly number[], server: number) => {
    const points = positions.flatMap((position, at) =>
      own[at] ? [[x.at(position), y.at(own[at])]] : [],
    );
    const fill = STROKES[server]?.color;
    return [
      `<polyline points="${points.join(" ")}" ${strokeOf(server)}/>`,
      ...points.map(([cx, cy]) => `<circle cx="${cx}" cy="${cy}" r="3" fill="${fill}"/>`),
    ];
  };
  return [
    label(PLOT.left, PLOT.top - 16, title, 'font-weight="bold"'),
    ...y.ticks.flatMap((tick) => [
      rule(y.at(tick)),
      label(PLOT.left - 8, y.at(tick) + 4, text(tick), 'text-anchor="end"'),
    ]),
    ...x.ticks.map((it) => label(x.at(it), PLOT.bottom + 20, text(it), 'text-anchor="middle"')),
    label((PLOT.left + PLOT.right) / 2, PLOT.bottom + 40, unit, 'text-anchor="middle"'),
    ...values.flatMap(line),
  ];
}

export function drawChart(chart: Chart): string {
  const bottom = Math.ceil(chart.panels.length / COLUMNS) * PANEL.height;
  const [width, height] = [COLUMNS * PANEL.width, bottom + 30];
  const legend = chart.names.flatMap((name, server) => {
    const left = PANEL.width - 110 + 120 * server;
    const sample = `<path d="M${left} ${bottom + 8}h30" ${strokeOf(server)}/>`;
    return [sample, label(left + 38, bottom + 12, name)];
  });
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" font-family="sans-serif" font-size="13" fill="#222">`,
    `<title>${chart.caption}</title>`,
    `<rect width="${width}" height="${height}" fill="#fff"/>`,
    ...chart.panels.flatMap((each, at) => [
      `<g transform="translate(${(at % COLUMNS) * PANEL.width} ${Math.floor(at / COLUMNS) * PANEL.height})">`,
      ...panel(chart, each),
      "</g>",
    ]),
    ...legend,
    "</svg>\n",
  ].join("\n");
}
