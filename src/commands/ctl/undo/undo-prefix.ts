// SPDX-License-Identifier: Apache-2.0

import { counted } from "../../../base/counted.ts";
import type { Call } from "../../../cli/command.ts";
import { openSession } from "../../../cli/connect.ts";
import { ExitCode } from "../../../cli/failures/exit-code.ts";
import { withWrites } from "../../../cli/keys/open-writes.ts";
import { totals } from "../../../cli/keys/plan-text.ts";
import { Records } from "../../../cli/keys/records.ts";
import { periodCommands, wantedUndo } from "../../../cli/keys/undo-query.ts";
import { readingOptions } from "../../../recovery/history/cluster-source.ts";
import type { HistorySources } from "../../../recovery/history/joined-history.ts";
import { type PeriodUndoPlan, preparePeriodUndo } from "../../../recovery/revert/index.ts";
import { isWrite } from "../../../recovery/undo/step.ts";
import type { PeriodUndo } from "../../../recovery/undo/undo-request.ts";
import { confirm, refuseUnlessForced, runPlan, showPlan } from "./run-plan.ts";

/** `undo --prefix`: previews, asks, and then writes each key if it has not changed since. */
export async function undoPrefix(call: Call, prefix: string): Promise<number> {
  const wanted = wantedUndo(call, prefix);
  const session = await openSession(call);
  const undo = { ...wanted, commands: periodCommands({ call, session, prefix }, wanted.selection) };
  const records = await Records.open(call, session.format);
  const work = async (sources: HistorySources): Promise<void> => {
    const run = { call, session, cluster: sources.cluster, records };
    const plan = await preparePeriodUndo(undo, sources);
    await showPlan(run, plan, summaryOf(undo, plan));
    refuseUnlessForced(run, plan);
    confirm(run, plan);
    const { notes, omissions } = plan.remainsAfter(await runPlan(run, plan));
    for (const text of notes) call.reporter.note(text);
    for (const text of omissions) call.reporter.reportIncomplete(text);
  };
  const reading = { ...session, options: readingOptions(session.options) };
  await withWrites(call, reading, work, "optional").finally(() => records.flush());
  return ExitCode.success;
}

function summaryOf(
  { isDeletedOnly, selection, target, until }: PeriodUndo,
  { targetRevision, untilRevision, transientKeys, steps }: PeriodUndoPlan,
): string[] {
  const scope =
    untilRevision === 0
      ? `No changes after revision ${targetRevision}`
      : Number.isFinite(untilRevision)
        ? `Changes after revision ${targetRevision}, up to revision ${untilRevision}`
        : `All changes after revision ${targetRevision}`;
  const excluded = steps.filter(({ action }) => action === "exclude").length;
  const hasWrites = steps.some(isWrite);
  return [
    `${scope}: ${totals(steps)}`,
    selection.flags.length > 0 && `The selection leaves out ${counted(excluded, "changed key")}.`,
    isDeletedOnly &&
      transientKeys > 0 &&
      `Not included: ${counted(transientKeys, "key")} created after --to and deleted since.`,
    !isDeletedOnly &&
      steps.some(({ action }) => action === "keep") &&
      "Later changes are kept; --until REVISION undoes them too, up to that one.",
    // Repeated later, `--to 10m` could take a good write, or this run's, for the mistake.
    hasWrites &&
      target.kind === "time" &&
      `To repeat this, use --to ${targetRevision} instead of the time.`,
    hasWrites &&
      until?.kind === "time" &&
      Number.isFinite(untilRevision) &&
      `To repeat this, use --until ${untilRevision} instead of the time.`,
  ].filter((line) => line !== false);
}
