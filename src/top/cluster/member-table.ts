// SPDX-License-Identifier: Apache-2.0

import { LAG_SLOW, QUOTA_SHORT } from "../../doctor/diagnosis/index.ts";
import {
  countedBytes,
  fileBytesOf,
  isObserver,
  type MemberState,
  quotaOf,
  roleOf,
  slowestWithin,
} from "../../doctor/facts/index.ts";
import type { Row, Span, Style } from "../row.ts";
import {
  bytesText,
  countText,
  escapeForTerminal,
  fitLeft,
  fitRight,
  fitUrl,
  millisecondsText,
  spanText,
  widthOf,
} from "../text.ts";
import { lagOf } from "./member-advice.ts";

/** The data for a cell besides its member. */
export interface TableView {
  readonly members: readonly MemberState[];
  readonly nowMs: number;
  alarmsOf(id: bigint): readonly string[];
}

interface Column {
  readonly title: string;
  readonly width: number;
  readonly isRight?: boolean;
  readonly cell: (member: MemberState, view: TableView) => Span;
}

const MARK_WIDTH = 3;
const GAP = 2;
const ADDRESS_WIDTH = 30;
const NAME_WIDTH = 10;
const NAME_WIDTH_MAX = 32;

const role: Column = {
  title: "ROLE",
  width: 9,
  cell: (member) => {
    const text = roleOf(member) ?? "";
    return { text, ...(text === "leader" && { bold: true }), ...(text === "no leader" && bad) };
  },
};
const bad: Style = { color: "red", bold: true };
const version: Column = {
  title: "VERSION",
  width: 7,
  cell: ({ status }) => ({ text: escapeForTerminal(status?.version ?? "-") }),
};
const release: Column = {
  title: "ETCDX",
  width: 7,
  cell: ({ measured }) => ({ text: measured?.metrics.release ?? "-" }),
};
const answer: Column = {
  title: "LATENCY",
  width: 6,
  isRight: true,
  cell: ({ answerMs }) => ({ text: millisecondsText(answerMs) }),
};
const behind: Column = {
  title: "BEHIND",
  width: 6,
  isRight: true,
  cell: (member, { members }) => {
    const lag = lagOf(member, members);
    return { text: countText(lag), ...(lag >= LAG_SLOW && { color: "red" }) };
  },
};
const quota: Column = {
  title: "IN USE OF QUOTA",
  width: 21,
  cell: (member) => {
    const used = member.status?.dbSizeInUse ?? 0;
    const limit = quotaOf(member);
    if (limit === undefined) return { text: bytesText(used) };
    const text = `${bytesText(used)} of ${bytesText(limit)} ${percent(used, limit)}`;
    return { text, ...quotaStyle(member) };
  },
};
const quotaShort: Column = {
  title: "QUOTA",
  width: 5,
  isRight: true,
  cell: (member) => {
    const limit = quotaOf(member);
    const text = limit === undefined ? "-" : percent(member.status?.dbSizeInUse ?? 0, limit);
    return { text, ...quotaStyle(member) };
  },
};
const alarms: Column = {
  title: "ALARMS",
  width: 7,
  cell: ({ id }, view) => {
    const names = view.alarmsOf(id);
    return names.length === 0 ? { text: "-" } : { text: names.join(" "), ...bad };
  },
};
const file: Column = {
  title: "FILE",
  width: 7,
  isRight: true,
  cell: (member) => ({ text: bytesText(fileBytesOf(member) ?? 0) }),
};
const diskSync: Column = {
  title: "DISK SYNC",
  width: 9,
  isRight: true,
  cell: ({ measured, measuredBefore }) => {
    const [now, before] = [measured, measuredBefore].map((one) => one?.metrics.diskSyncs ?? []);
    const ms = slowestWithin(now ?? [], before ?? []);
    return { text: ms === undefined || ms === 0 ? "-" : `≤ ${Math.round(ms)} ms` };
  },
};
const memberId: Column = {
  title: "ID",
  width: 16,
  cell: ({ id }) => ({ text: id.toString(16) }),
};
const address: Column = {
  title: "ADDRESS",
  width: ADDRESS_WIDTH,
  cell: ({ urls }) => ({ text: fitUrl(escapeForTerminal(urls[0] ?? ""), ADDRESS_WIDTH) }),
};

const NARROW: readonly Column[] = [role, answer, behind, quotaShort, alarms];
const USUAL: readonly Column[] = [role, version, answer, behind, quota, alarms];
/** Columns added for more width, in this order. */
const FURTHER: readonly Column[] = [file, diskSync, release, memberId, address];

function widthTogether(columns: readonly Column[]): number {
  return columns.reduce((sum, { width }) => sum + GAP + width, MARK_WIDTH + NAME_WIDTH) - 1;
}

/** The members as a table: a header, then a row for each. */
export class MemberTable {
  readonly #columns: readonly Column[];
  readonly #nameWidth: number;

  constructor(width: number, members: readonly MemberState[]) {
    let columns = widthTogether(USUAL) <= width ? USUAL : NARROW;
    for (const column of columns === USUAL ? FURTHER : []) {
      if (widthTogether([...columns, column]) <= width) columns = [...columns, column];
    }
    const spare = width - widthTogether(columns);
    const longest = Math.max(...members.map(({ name }) => widthOf(name)), NAME_WIDTH);
    this.#columns = columns;
    this.#nameWidth = Math.min(longest, NAME_WIDTH + spare, NAME_WIDTH_MAX);
  }

  /** The title of the latency takes one column of its gap. */
  head(): Row {
    const titles = this.#columns.map((column) =>
      column === answer ? ` ${column.title}` : cellText(column, column.title),
    );
    const text = `${" ".repeat(MARK_WIDTH)}${fitLeft("MEMBER", this.#nameWidth)}${titles.join("")}`;
    return [{ text, bold: true }];
  }

  row(member: MemberState, view: TableView): Row {
    // Without cells there is room for a long name, such as the address of a new member.
    const hasCells = member.presence === "up";
    const width = hasCells ? this.#nameWidth : Math.max(this.#nameWidth, widthOf(member.name));
    const name = fitLeft(member.name, Math.min(width, NAME_WIDTH_MAX));
    const start: Span = { text: name };
    if (!hasCells) return [start, absence(member, view.nowMs)];
    const cells = this.#columns.map((column) => {
      const span = column.cell(member, view);
      return { ...span, text: cellText(column, span.text) };
    });
    return [start, ...cells];
  }
}

/** The alarms have a smaller gap, so that all fits into 80 columns. */
function cellText(column: Column, text: string): string {
  const gap = " ".repeat(column === alarms ? GAP - 1 : GAP);
  return gap + (column.isRight === true ? fitRight : fitLeft)(text, column.width);
}

function absence(member: MemberState, nowMs: number): Span {
  const gap = " ".repeat(GAP);
  const { presence, problem } = member;
  if (presence === "unstarted") return { text: `${gap}was added, and has not started yet` };
  const unasked = isObserver(member) ? "observer, without a client URL" : "has not answered yet";
  if (presence === "unknown") return { text: `${gap}${unasked}`, dimColor: true };
  if (presence === "unreachable") return { text: `${gap}not reachable from here: ${problem}` };
  if (member.status === undefined) return { text: `${gap}no answer: ${problem}`, color: "red" };
  const last = roleOf(member);
  const was =
    last === undefined ? "" : ` (was ${last === "no leader" ? "without a leader" : last})`;
  const text = `${gap}no answer for ${spanText(nowMs - member.lostAtMs)}: ${problem}${was}`;
  return { text, color: "red" };
}

function percent(used: number, limit: number): string {
  return `${Math.round((100 * used) / limit)}%`;
}

function quotaStyle(member: MemberState): Style {
  const limit = quotaOf(member);
  const part = limit === undefined ? 0 : countedBytes(member) / limit;
  return part >= QUOTA_SHORT ? { color: "red" } : {};
}
