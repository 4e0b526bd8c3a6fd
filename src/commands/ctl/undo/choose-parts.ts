// SPDX-License-Identifier: Apache-2.0
//
// Shows the parts that one command may have made, and lets the user choose among them.

import { CommandFailure, ExitCode } from "../../../cli/failures/exit-code.ts";
import { alignedRows, CHANGE_TITLES, partCells } from "../../../cli/keys/change-rows.ts";
import type { Part } from "../../../recovery/changes/parts.ts";
import type { PlanRun } from "./run-plan.ts";

const TITLES = ["PART", ...CHANGE_TITLES];
/** A refusal has the command of this many parts. */
const COMMANDS_MAX = 40;

export function partsTable(parts: readonly Part[], chosen: ReadonlySet<Part>): string {
  const rows = parts.map((part, at) => [
    `[${chosen.has(part) ? "x" : " "}] ${at + 1}`,
    ...partCells(part),
  ]);
  const title =
    "etcd does not record which of these one command has made. The plan reverts each [x]:";
  return [`${title}\n`, ...alignedRows([TITLES, ...rows])].join("");
}

/**
 * Asks until the user confirms, declines, or changes the choice.
 * @returns the new choice; undefined if the user has confirmed this one
 * @throws {CommandFailure} if the user declines
 */
export function askForParts(
  { call: { terminal }, session: { context } }: PlanRun,
  question: string,
  parts: readonly Part[],
  chosen: ReadonlySet<Part>,
): ReadonlySet<Part> | undefined {
  const prefix = context === undefined ? "" : `[${context}] `;
  for (;;) {
    terminal.error(`${prefix}${question} [y/N, or +PART to add and -PART to drop] `);
    const answer = terminal.line(false)?.trim() ?? "";
    if (/^y(es)?$/i.test(answer)) return undefined;
    if (!/^[-+\d]/.test(answer)) throw new CommandFailure(ExitCode.error, "not changed");
    const next = changedChoice(parts, chosen, answer);
    if (next !== undefined && next.size > 0) return next;
    terminal.error(
      `Name parts from 1 to ${parts.length}, such as +2 or -1 +2-${parts.length}, and keep at least one.\n`,
    );
  }
}

/** Undefined for an answer that is no list such as `-1 +3-5`. */
function changedChoice(parts: readonly Part[], chosen: ReadonlySet<Part>, answer: string) {
  let next = chosen;
  for (const word of answer.split(/[\s,]+/)) {
    const [, sign, first, last = first] = /^([-+])([1-9]\d*)(?:-(\d+))?$/.exec(word) ?? [];
    if (!(Number(first) <= Number(last) && Number(last) <= parts.length)) return undefined;
    const named = new Set(parts.slice(Number(first) - 1, Number(last)));
    next = sign === "+" ? next.union(named) : next.difference(named);
  }
  return next;
}

/** Why an undo that cannot ask does not go on, with the command for each choice. */
export function uncertaintyText(
  parts: readonly Part[],
  commandOf: (some: readonly Part[]) => string,
): string {
  if (parts.length === 1)
    return `the change may be only a part of a command; to revert it anyway, run: ${commandOf(parts)}`;
  const named = parts.filter(({ isNamed }) => isNamed);
  const more = parts.length - COMMANDS_MAX;
  return [
    `these ${parts.length} sets of writes are close in time, and etcd does not record which of them one command has made. ` +
      "To be asked, use a terminal and omit --yes. Otherwise run the command that you mean, with --yes:",
    ...parts
      .slice(0, COMMANDS_MAX)
      .map((part) => `  ${partCells(part).at(-1)}: ${commandOf([part])}`),
    ...(more > 0 ? [`  and ${more} more`] : []),
    ...(named.length < parts.length ? [`  as listed: ${commandOf(named)}`] : []),
    `  all of them: ${commandOf(parts)}`,
  ].join("\n");
}
