// SPDX-License-Identifier: Apache-2.0
//
// The words for the plan of an undo and for its result, on the command line and in `top`.

import { bytesOf } from "../../base/binary-string.ts";
import { counted } from "../../base/counted.ts";
import type { UndoPlan, UndoResult } from "../../recovery/revert/index.ts";
import { subjectOf } from "../../recovery/undo/conflict.ts";
import { isWrite, type Step } from "../../recovery/undo/step.ts";
import { LEASE_DENIED } from "../../recovery/undo/write-plan.ts";

/** The words of `totals` after the writes. */
export const DONE = ["restored", "deleted", "kept", "skipped"];

/** Such as `2 to restore, 0 to delete, 1 to keep, 0 to skip`. */
export function totals(
  steps: readonly Step[],
  words = ["to restore", "to delete", "to keep", "to skip"],
): string {
  const count = (action: string): number => steps.filter((step) => step.action === action).length;
  const conflicts = count("conflict") > 0 ? [counted(count("conflict"), "conflict")] : [];
  const sums = ["restore", "delete", "keep", "skip"].map(
    (each, at) => `${count(each)} ${words[at]}`,
  );
  return [...sums, ...conflicts].join(", ");
}

export function lineOf(step: Step) {
  const { action, reason } = step;
  return [
    `${action} `.padEnd(8),
    bytesOf(subjectOf(step)),
    reason === undefined ? "\n" : ` (${reason})\n`,
  ];
}

/** The question before the writes, such as `Write 3 keys?`. */
export function questionOf({ steps }: UndoPlan): string {
  return `Write ${counted(steps.filter(isWrite).length, "key")}?`;
}

/** What an undo has not achieved, or what will not last. */
export function shortfalls({ relapses }: UndoPlan, { steps, omissions }: UndoResult): string[] {
  const denied = "some keys with leases were skipped: permission denied; repeat this as root";
  return [
    ...omissions,
    ...relapses,
    ...steps.flatMap(({ omission }) => omission ?? []),
    ...(steps.some(({ reason }) => reason === LEASE_DENIED) ? [denied] : []),
  ];
}
