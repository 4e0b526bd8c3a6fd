// SPDX-License-Identifier: Apache-2.0
//
// The entry point of every undo. A `prepare` function reads and plans, and writes nothing. Its caller shows the
// plan, refuses if that has doubts, and asks. `applyUndo` then writes exactly that plan, and checks the result.

export { applyUndo, type UndoResult } from "./apply-undo.ts";
export type { UndoPlan } from "./check-plan.ts";
export {
  type ChangeUndo,
  type ChangeUndoPlan,
  prepareChangeUndo,
  prepareRevisionsUndo,
} from "./prepare-change-undo.ts";
export { prepareKeyUndo } from "./prepare-key-undo.ts";
export { type PeriodUndoPlan, preparePeriodUndo } from "./prepare-period-undo.ts";
