// SPDX-License-Identifier: Apache-2.0

import { diffArrays } from "diff";
import { plain, type Row, row } from "../row.ts";
import { formsOf, valueRows } from "./value-text.ts";

/** Two values that differ in more lines are shown as they are, one below the other. */
const EDITS_MAX = 2000;

/** The lines of both values: added ones green with a plus, removed ones red with a minus. */
export function differenceRows(
  before: Uint8Array | undefined,
  after: Uint8Array | undefined,
  width: number,
): Row[] {
  const linesOf = (value: Uint8Array | undefined): string[] =>
    value === undefined ? [] : valueRows(value, formsOf(value)[0] ?? "text", width - 2).map(plain);
  const [old, now] = [linesOf(before), linesOf(after)];
  const parts = diffArrays(old, now, { maxEditLength: EDITS_MAX }) ?? [
    { value: old, removed: true, added: false },
    { value: now, removed: false, added: true },
  ];
  return parts.flatMap(({ value, added, removed }) =>
    value.map((text) => {
      if (added) return row(`+ ${text}`, { color: "green" });
      return removed ? row(`- ${text}`, { color: "red" }) : row(`  ${text}`, { dimColor: true });
    }),
  );
}
