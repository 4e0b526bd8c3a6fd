// SPDX-License-Identifier: Apache-2.0

import type { IBufferCell, IBufferLine, Terminal } from "@xterm/headless";
import type { Colour } from "../../../src/top/row.ts";

type Paint = Colour | "foreground" | "background";
type Theme = Readonly<Record<Paint, string>>;

const DARK: Theme = {
  foreground: "#e6edf3",
  background: "#0d1117",
  black: "#010409",
  red: "#ff7b72",
  green: "#3fb950",
  yellow: "#d29922",
  blue: "#58a6ff",
  magenta: "#bc8cff",
  cyan: "#39c5cf",
  white: "#b1bac4",
  gray: "#6e7681",
};
const LIGHT: Theme = {
  foreground: "#1f2328",
  background: "#ffffff",
  black: "#000000",
  red: "#cf222e",
  green: "#1a8a3a",
  yellow: "#a87000",
  blue: "#0969da",
  magenta: "#8250df",
  cyan: "#1b8a91",
  white: "#8c959f",
  gray: "#57606a",
};
/** In the order of the terminal's palette. */
const PALETTE: readonly Paint[] = [
  "black",
  "red",
  "green",
  "yellow",
  "blue",
  "magenta",
  "cyan",
  "white",
  "gray",
];

const WIDTH = 8;
const HEIGHT = 16;
/** Most characters are 0.6 of it wide: so they fit where `textLength` has no effect, too. */
const FONT_SIZE = 13.3;
const BASELINE = 12;
const MARGIN = 12;

/** Left, top and width in a cell. Drawn, because the glyphs of many fonts leave gaps. */
type Area = readonly [left: number, top: number, width: number];
const AREAS: ReadonlyMap<string, Area> = new Map<string, Area>([
  ...[..."▁▂▃▄▅▆▇█"].map((bar, at): [string, Area] => [bar, [0, HEIGHT - 2 * (at + 1), WIDTH]]),
  ["│", [3.5, 0, 1]],
  ["▏", [0, 0, 1]],
]);

interface Cell {
  readonly text: string;
  readonly column: number;
  /** In columns; two for a wide character. */
  readonly width: number;
  /** Of the text: its colour and weight. */
  readonly classes: string;
  readonly back: Paint;
}

/** Draws the screen of a terminal as an SVG that follows the reader's dark or light theme. */
export function pictureOf({ buffer, cols, rows }: Terminal, title = "etcdx top"): string {
  const [width, height] = [cols * WIDTH + 2 * MARGIN, rows * HEIGHT + 2 * MARGIN];
  const { active } = buffer;
  const drawn = Array.from({ length: rows }, (_, at) =>
    rowOf(cellsOf(active.getLine(active.viewportY + at), cols), at * HEIGHT),
  );
  return `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="${-MARGIN} ${-MARGIN} ${width} ${height}" xml:space="preserve">
<title>${title}</title>
<style>
text { font: ${FONT_SIZE}px ui-monospace, Menlo, Consolas, "DejaVu Sans Mono", monospace; white-space: pre }
rect, path { shape-rendering: crispEdges }
.bold { font-weight: bold }
.dim { fill-opacity: 0.65 }
${rulesOf(DARK)}
@media (prefers-color-scheme: light) {
${rulesOf(LIGHT)}
}
</style>
<rect class="background" x="${-MARGIN}" y="${-MARGIN}" width="${width}" height="${height}"/>
${drawn.join("")}</svg>
`;
}

function rulesOf(theme: Theme): string {
  const rules = Object.entries(theme).map(([paint, colour]) => `.${paint} { fill: ${colour} }`);
  return [`svg { fill: ${theme.foreground} }`, ...rules].join("\n");
}

function cellsOf(line: IBufferLine | undefined, columns: number): readonly Cell[] {
  const cells: Cell[] = [];
  for (let column = 0; column < columns; column++) {
    const cell = line?.getCell(column);
    const width = cell?.getWidth() ?? 0;
    // The second half of a wide character has no width.
    if (cell === undefined || width === 0) continue;
    const text = cell.getChars() || " ";
    const { classes, back } = styleOf(cell);
    // A space has no colour, so it goes on with the style before it.
    const before = text === " " ? cells.at(-1)?.classes : undefined;
    cells.push({ text, column, width, classes: before ?? classes, back });
  }
  return cells;
}

function styleOf(cell: IBufferCell): Pick<Cell, "classes" | "back"> {
  const own = cell.isFgDefault() ? "foreground" : paintOf(cell.getFgColor());
  const behind = cell.isBgDefault() ? "background" : paintOf(cell.getBgColor());
  const [front, back] = cell.isInverse() ? [behind, own] : [own, behind];
  const classes = [front, cell.isBold() ? "bold" : "", cell.isDim() ? "dim" : ""];
  return {
    classes: classes.filter((name) => name !== "" && name !== "foreground").join(" "),
    back,
  };
}

function paintOf(index: number): Paint {
  const paint = PALETTE[index];
  if (paint === undefined) throw new Error(`colour ${index} has no name`);
  return paint;
}

function rowOf(cells: readonly Cell[], top: number): string {
  const backs = grouped(cells, ({ back }) => back).flatMap(([back, some]) =>
    back === "background"
      ? []
      : `<rect class="${back}" x="${leftOf(some)}" y="${top}" width="${widthOf(some)}" height="${HEIGHT}"/>`,
  );
  const areas = cells.filter(({ text }) => AREAS.has(text));
  const paths = grouped(areas, ({ classes }) => classes).map(
    ([classes, some]) =>
      `<path class="${classes}" d="${some.map((cell) => areaOf(cell, top)).join("")}"/>`,
  );
  const glyphs = cells.map((cell) => (AREAS.has(cell.text) ? { ...cell, text: " " } : cell));
  const end = glyphs.findLastIndex(({ text }) => text !== " ") + 1;
  // Wide characters are a text of their own, so that each text has its length in any font.
  const texts = grouped(glyphs.slice(0, end), ({ width }) => width).map(([, some]) => {
    const spans = grouped(some, ({ classes }) => classes).map(spanOf);
    const place = `x="${leftOf(some)}" y="${top + BASELINE}" textLength="${widthOf(some)}"`;
    return `<text ${place}>${spans.join("")}</text>`;
  });
  return [...backs, ...paths, ...texts].map((line) => `${line}\n`).join("");
}

/** Cells that follow each other with the same key. */
function grouped<Key>(
  cells: readonly Cell[],
  keyOf: (cell: Cell) => Key,
): (readonly [Key, Cell[]])[] {
  const groups: (readonly [Key, Cell[]])[] = [];
  for (const cell of cells) {
    const key = keyOf(cell);
    const last = groups.at(-1);
    if (last?.[0] === key) last[1].push(cell);
    else groups.push([key, [cell]]);
  }
  return groups;
}

function leftOf(cells: readonly Cell[]): number {
  return (cells[0]?.column ?? 0) * WIDTH;
}

function widthOf(cells: readonly Cell[]): number {
  return cells.reduce((sum, { width }) => sum + width, 0) * WIDTH;
}

function areaOf({ text, column }: Cell, top: number): string {
  const [left, above, width] = AREAS.get(text) ?? [0, 0, 0];
  return `M${column * WIDTH + left} ${top + above}h${width}V${top + HEIGHT}h-${width}z`;
}

function spanOf([classes, cells]: readonly [string, Cell[]]): string {
  const text = cells.map((cell) => cell.text).join("");
  const escaped = text.replaceAll("&", "&amp;").replaceAll("<", "&lt;");
  return classes === "" ? escaped : `<tspan class="${classes}">${escaped}</tspan>`;
}
