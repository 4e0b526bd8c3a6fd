// SPDX-License-Identifier: Apache-2.0
// The README's table of faults. It is derived from bench/fault-comparison.md, whose rows may run separately.

import { partOf, rowsOf, table } from "../pages.ts";
import { HEAD, valuesOf } from "./report.ts";

/** The rows that the README quotes, with their names there. */
export const QUOTED_ROWS: ReadonlyMap<string, string> = new Map([
  ["kill-leader", "crashes"],
  ["pause-leader", "is paused"],
  ["partition-leader", "is partitioned"],
  ["stalled-wal-leader", "has a stalled WAL disk"],
]);
/** Their published figures are the medians of this many runs. */
export const QUOTED_RUNS = 3;

export function faultHeadline(page: string): string {
  const cell = (part: string, name: string, server: 0 | 1): string => {
    const row = rowsOf(partOf(page, part)).find(([first]) => first === name);
    const value = (column: string) => valuesOf(row?.[HEAD.indexOf(column)])[server];
    const [failed, gap] = [value("failed, %"), value("watch gap, s")];
    return Number.isNaN(failed) ? "not measured" : `${failed} %, ${gap.toFixed(1)} s`;
  };
  return table(
    ["The leader", "etcd", "etcdx", "etcdx `--redirect-clients`"],
    [...QUOTED_ROWS].map(([name, text]) => [
      text,
      cell("all", name, 1),
      cell("all", name, 0),
      cell("redirect-all", name, 0),
    ]),
  );
}
