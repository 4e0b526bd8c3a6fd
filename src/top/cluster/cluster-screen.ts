// SPDX-License-Identifier: Apache-2.0

import { inContext } from "../../cli/contexts/suggested-commands.ts";
import type { Client } from "../../client/index.ts";
import type { DoctorFinding } from "../../doctor/diagnosis/index.ts";
import type { ClusterState, Figures, MemberState, Weight } from "../../doctor/facts/index.ts";
import { type Action, memberChange, type Power } from "../actions.ts";
import { ListCursor } from "../list-cursor.ts";
import {
  BESIDE_COLUMNS,
  type Colour,
  emptyRow,
  listRow,
  type Row,
  row,
  type Size,
  type Style,
  sideBySide,
} from "../row.ts";
import type { Hint, Screen } from "../screen.ts";
import { BACK, type Key, OPEN } from "../terminal/keys.ts";
import { countText, fitLeft, fitRight, spanText, timeText, widthOf } from "../text.ts";
import { adviceFor, adviceRows, problemsOf } from "./member-advice.ts";
import { memberDetails } from "./member-details.ts";
import { MemberTable, type TableView } from "./member-table.ts";

const BARS = " ▁▂▃▄▅▆▇█";
const STEPS = BARS.length - 1;

const CHART_HEIGHT_MAX = 6;
/** The greatest height of a chart where there are details beside the members. */
const TALL_CHART_HEIGHT_MAX = 10;
/** The least width for the table with its usual columns. */
const TABLE_COLUMNS = 81;
/** From this number of rows on there is room for empty ones. */
const AIRY_ROWS = 20;
/** From this number of rows on, a member's details fit above the charts. */
const TALL_ROWS = 32;
const EVENTS_MIN = 2;
const AXIS_END = "now";

interface ChartKind {
  readonly name: keyof Figures;
  readonly colour: Colour;
  readonly title: (value: number | undefined) => string;
  /** Whether the title has room for the value of the highest bar. */
  readonly showsMax: boolean;
}

const rate = (name: string) => (value: number | undefined) =>
  `${name} ${value === undefined ? "-" : `${countText(value)}/s`}`;
const p99 = (name: string) => (value: number | undefined) =>
  `${name} p99 ${value === undefined || value === 0 ? "-" : `≤ ${countText(value)} ms`}`;

const CHARTS: readonly (readonly [ChartKind, ChartKind])[] = [
  [
    { name: "writes", colour: "green", title: rate("WRITES"), showsMax: true },
    { name: "reads", colour: "cyan", title: rate("READS"), showsMax: true },
  ],
  [
    { name: "putMs", colour: "yellow", title: p99("PUT"), showsMax: false },
    { name: "diskSyncMs", colour: "magenta", title: p99("DISK SYNC"), showsMax: false },
  ],
];

const EVENT_STYLES: Readonly<Record<Weight, Style>> = {
  bad: { color: "red" },
  good: { color: "green" },
  plain: {},
};

type ClientOf = (id: bigint) => Client | undefined;

/** The state of the members, charts, and recent events. */
export class ClusterScreen implements Screen {
  readonly name = "Cluster";
  readonly #state: ClusterState;
  readonly #clientOf: ClientOf;
  readonly #power: Power | undefined;
  readonly #context: string | undefined;
  readonly #cursor = new ListCursor();
  #isOpen = false;

  constructor(
    state: ClusterState,
    clientOf: ClientOf = () => undefined,
    power?: Power,
    context?: string,
  ) {
    this.#context = context;
    this.#state = state;
    this.#power = power;
    this.#clientOf = clientOf;
  }

  get #advice(): DoctorFinding | undefined {
    const chosen = this.#state.members[this.#cursor.at];
    if (chosen === undefined) return undefined;
    // If the chosen member has no problem, the list of members shows the first problem of the
    // cluster.
    return (
      adviceFor(chosen, this.#state) ?? (this.#isOpen ? undefined : problemsOf(this.#state)[0])
    );
  }

  hints(): readonly Hint[] {
    const copy: Hint[] = this.#advice === undefined ? [] : [["y", "copy the command"]];
    return [this.#isOpen ? ["Esc", "back"] : ["Enter", "details"], ...copy];
  }

  copy(): string | undefined {
    const found = this.#advice;
    return found && inContext(found.command, this.#context);
  }

  changeHints(): readonly Hint[] {
    const chosen = this.#state.members[this.#cursor.at];
    if (chosen === undefined) return [];
    const hasAlarm = this.#state.alarmsOf(chosen.id).length > 0;
    return [
      ...(this.#power === undefined ? [] : [["x", "kill or start it"] as const]),
      ["m", "make it the leader"],
      ["d", "defragment"],
      ...(hasAlarm ? [["a", "disarm"] as const] : []),
    ];
  }

  change(key: Key): Action | undefined {
    const chosen = this.#state.members[this.#cursor.at];
    if (key === "x") return chosen && this.#power?.(chosen.name);
    return chosen && memberChange(key, chosen, this.#state, this.#clientOf);
  }

  press(key: Key): void {
    if (this.#isOpen) {
      if (BACK.includes(key)) this.#isOpen = false;
      return;
    }
    if (OPEN.includes(key)) this.#isOpen = this.#state.members.length > 0;
    else this.#cursor.press(key, this.#state.members.length);
  }

  rows(size: Size, nowMs: number): Row[] {
    const { members } = this.#state;
    const chosen = members[this.#cursor.at];
    const gap = size.rows >= AIRY_ROWS ? [emptyRow] : [];
    if (this.#isOpen && chosen !== undefined) {
      const remedy = this.#advice?.remedy;
      const next = remedy
        ? adviceRows(remedy.text, inContext(remedy.command, this.#context), size.columns)
        : [];
      const advice = [...this.#adviceRows(size.columns, gap), ...next];
      const details = [...gap, ...memberDetails(chosen, this.#state, nowMs, size.columns)];
      return [...details.slice(0, Math.max(size.rows - advice.length, 1)), ...advice];
    }
    const isWide = size.columns >= BESIDE_COLUMNS && size.rows >= TALL_ROWS;
    if (isWide && chosen !== undefined) return this.#besides(chosen, size, nowMs);
    const advice = this.#adviceRows(size.columns, gap);
    const table = this.#table({ ...size, rows: size.rows - 1 - gap.length - advice.length }, nowMs);
    const above = [...gap, ...table, ...advice, ...gap];
    const rest = size.rows - above.length - CHARTS.length * (1 + gap.length) - 1 - gap.length;
    const height = Math.min(Math.floor(rest / (CHARTS.length + EVENTS_MIN)), CHART_HEIGHT_MAX);
    const charts = this.#charts(size.columns, height, gap.length > 0);
    const left = size.rows - above.length - charts.length - gap.length;
    return [...above, ...charts, ...this.#events(left)];
  }

  #adviceRows(columns: number, gap: readonly Row[]): Row[] {
    const found = this.#advice;
    if (found === undefined) return [];
    const { member, advice } = found;
    const command = inContext(found.command, this.#context);
    const isOwn = !member || member.id === this.#state.members[this.#cursor.at]?.id.toString(16);
    return [...gap, ...adviceRows(isOwn ? advice : `${member.name}: ${advice}`, command, columns)];
  }

  /** Members and events, the chosen member beside them, and charts below. */
  #besides(chosen: MemberState, { columns, rows }: Size, nowMs: number): Row[] {
    const width = Math.max(Math.floor(columns / 2), TABLE_COLUMNS);
    const details = memberDetails(chosen, this.#state, nowMs, columns - width - 1);
    const room = Math.floor((rows - details.length - 2) / CHARTS.length) - 2;
    const charts = this.#charts(columns, Math.min(room, TALL_CHART_HEIGHT_MAX), true);
    const height = rows - charts.length - 2;
    const advice = this.#adviceRows(width - 1, [emptyRow]);
    const table = this.#table({ columns: width - 1, rows: height - 2 - advice.length }, nowMs);
    const above = [...table, ...advice, emptyRow];
    const list = [...above, ...this.#events(height - above.length)];
    const rest = Array.from({ length: height - list.length }, () => emptyRow);
    return [emptyRow, ...sideBySide([...list, ...rest], details, width), emptyRow, ...charts];
  }

  /** As many members as there is room for below the header, among them the chosen one. */
  #table({ columns, rows }: Size, nowMs: number): Row[] {
    return memberRows(this.#state, columns, nowMs, {
      drawMembers: (members, draw) => this.#cursor.rows(members, rows, draw),
    });
  }

  /** All charts or, if the screen is full of members, none. */
  #charts(columns: number, height: number, hasAxis: boolean): Row[] {
    if (height < 1) return [];
    const half = Math.floor(columns / 2);
    return CHARTS.flatMap((pair) => {
      const values = pair.map(({ name }) => this.#state.history.values(name).slice(2 - half));
      const drawn = values.map((some) => chart(some, half - 2, height));
      const title = pair.flatMap((kind, side) => {
        const text = ` ${kind.title(this.#state.history.last?.[kind.name])}`;
        const max = Math.max(0, ...(values[side] ?? []).map((value) => value ?? 0));
        const scale = kind.showsMax && max > 0 ? `max ${countText(max)}/s ` : "";
        const room = half - widthOf(text);
        return [
          { text, bold: true },
          { text: fitRight(scale, room), dimColor: true },
        ];
      });
      const bars = Array.from({ length: height }, (_, at) =>
        pair.map(({ colour }, side) => ({ text: ` ${drawn[side]?.[at] ?? ""} `, color: colour })),
      );
      return [title, ...bars, ...(hasAxis ? [this.#timeAxis(half)] : [])];
    });
  }

  /** The row below a pair of charts, which shows the period that they cover. */
  #timeAxis(half: number): Row {
    const times = this.#state.history.values("atMs").slice(2 - half);
    const start = `${spanText((times.at(-1) ?? 0) - (times[0] ?? 0))} ago`;
    const isRoom = times.length > start.length + AXIS_END.length;
    const axis = isRoom ? fitLeft(start, times.length - AXIS_END.length) + AXIS_END : AXIS_END;
    return row(` ${fitRight(axis, half - 2)} `.repeat(2), { dimColor: true });
  }

  #events(rows: number): Row[] {
    const { events } = this.#state;
    if (rows < 2) return [];
    return [
      row(` EVENTS SINCE ${timeText(events.sinceMs)}`, { bold: true }),
      ...events.last(rows - 1).map(({ atMs, text, weight }) => [
        { text: ` ${timeText(atMs)}  `, dimColor: true },
        { text, ...EVENT_STYLES[weight] },
      ]),
    ];
  }
}

type DrawMembers = (
  members: readonly MemberState[],
  draw: (member: MemberState) => Row,
) => readonly Row[];

/** The table of members with its header; all of them, if `drawMembers` does not choose. */
export function memberRows(
  state: ClusterState,
  columns: number,
  nowMs: number,
  {
    drawMembers = (members, draw) => members.map((one) => listRow(draw(one), false)),
  }: { readonly drawMembers?: DrawMembers },
): Row[] {
  const { members } = state;
  const table = new MemberTable(columns, members);
  const view: TableView = {
    members,
    nowMs,
    alarmsOf: (id) => state.alarmsOf(id),
  };
  return [table.head(), ...drawMembers(members, (member) => table.row(member, view))];
}

/**
 * Bars for the last values, the newest on the right, as rows from top to bottom. The highest bar
 * has the full height; a zero has a base line, to distinguish it from a missing value.
 */
export function chart(
  values: readonly (number | undefined)[],
  width: number,
  height: number,
): string[] {
  const last = values.slice(-width);
  const most = Math.max(0, ...last.map((value) => value ?? 0));
  const levels = last.map((value) => {
    if (value === undefined) return 0;
    return most === 0 ? 1 : 1 + Math.round((value / most) * (height * STEPS - 1));
  });
  return Array.from({ length: height }, (_, index) => {
    const floor = (height - 1 - index) * STEPS;
    const bars = levels.map((level) => BARS[Math.min(Math.max(level - floor, 0), STEPS)]);
    return bars.join("").padStart(width);
  });
}
