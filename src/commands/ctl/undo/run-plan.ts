// SPDX-License-Identifier: Apache-2.0
//
// What every undo of many keys does with its plan: show it, ask, and print the result.

import { KVService } from "../../../api/gen/etcdserverpb.ts";
import { bytesOf } from "../../../base/binary-string.ts";
import type { Call } from "../../../cli/command.ts";
import type { Session } from "../../../cli/connect.ts";
import { CommandFailure, ExitCode } from "../../../cli/failures/exit-code.ts";
import { DONE, lineOf, questionOf, shortfalls, totals } from "../../../cli/keys/plan-text.ts";
import type { Records } from "../../../cli/keys/records.ts";
import { commandFor } from "../../../cli/keys/undo-query.ts";
import { isConfirmed } from "../../../cli/terminal/confirmation.ts";
import { catchStopSignals } from "../../../cli/terminal/stop-signals.ts";
import { differenceText, showsDifferences } from "../../../cli/values/difference-text.ts";
import { revisionsText } from "../../../recovery/changes/change.ts";
import { applyUndo, type UndoPlan } from "../../../recovery/revert/index.ts";
import { isWrite, keepsMistake, LOCK, type Step } from "../../../recovery/undo/step.ts";
import { type Cluster, callOptions } from "../../../recovery/undo/undo-request.ts";
import type { Written } from "../../../recovery/undo/write-plan.ts";

/** The preview has the changed lines of this many keys, and of each at most this many. */
const SHOWN = { keys: 20, changedLines: 40, wholeValueLines: 5 };

export interface PlanRun {
  readonly call: Call;
  readonly session: Session;
  readonly cluster: Cluster;
  readonly records: Records;
}

/** @param summary the lines that end the preview */
export async function showPlan(run: PlanRun, plan: UndoPlan, summary: readonly string[]) {
  const { records } = run;
  const { steps } = plan;
  await showSteps(run, steps);
  for (const step of steps)
    if (step.action === "exclude" && step.reason !== undefined) records.tell(lineOf(step));
  const omissions = steps.flatMap((step) => (step.action !== "conflict" && step.omission) || []);
  records.tell([...omissions, ...plan.relapses].map((text) => `Note: ${text}\n`));
  records.tell(summary.map((line) => `${line}\n`));
  if (steps.some(({ reason }) => reason === LOCK))
    records.tell([
      "Keys that end in their lease's ID are locks; --include-locks undoes them too.\n",
    ]);
}

async function showSteps({ call, cluster, records }: PlanRun, steps: readonly Step[]) {
  const writes = showsDifferences(call)
    ? steps.filter((step) => isWrite(step) && !step.isDerived)
    : [];
  const shown = new Set(writes.slice(0, SHOWN.keys));
  for (const step of steps.filter(({ action }) => action !== "exclude")) {
    records.tell(lineOf(step));
    if (!shown.has(step)) continue;
    const key = bytesOf(step.name);
    const options = { ...callOptions(cluster), repeatable: true };
    const before = (await cluster.client.call(KVService.range, { key }, options)).kvs[0]?.value;
    const after = step.action === "delete" ? undefined : step.before?.value;
    const linesMax = before && after ? SHOWN.changedLines : SHOWN.wholeValueLines;
    records.tell([differenceText(call, { key, before, after }, linesMax)]);
  }
  if (shown.size < writes.length)
    records.tell([`Values are shown for the first ${SHOWN.keys} keys; diff --values shows all.\n`]);
}

/** @param doubts those of the command line, which precede the plan's */
export function refuseUnlessForced(
  run: PlanRun,
  plan: UndoPlan,
  doubts: readonly string[] = [],
): void {
  const { call, records } = run;
  const all = [...doubts, ...plan.doubts];
  if (all.length > 0 && !call.values.bool("force")) writeRecords(records, plan.steps, true);
  records.flush();
  call.reporter.refuseUnlessForced(...all);
}

/** @throws {CommandFailure} unless the user agrees, or nothing will be written */
export function confirm({ call: { values, terminal }, session }: PlanRun, plan: UndoPlan): void {
  if (values.bool("yes") || values.bool("dry-run") || !plan.steps.some(isWrite)) return;
  if (!terminal.inIsTerminal())
    throw new CommandFailure(ExitCode.error, "not changed: without a terminal, confirm with --yes");
  if (!isConfirmed(terminal, session.context, questionOf(plan)))
    throw new CommandFailure(ExitCode.error, "not changed");
}

/** Writes a confirmed plan, unless this is a preview. Returns the steps as they have turned out. */
export async function runPlan(run: PlanRun, plan: UndoPlan): Promise<readonly Step[]> {
  const { values, reporter } = run.call;
  const isDryRun = values.bool("dry-run");
  const { steps, omissions } =
    isDryRun || !plan.steps.some(isWrite) ? { ...plan, omissions: [] } : await write(run, plan);
  writeRecords(run.records, steps, isDryRun);
  for (const text of shortfalls(plan, { steps, omissions })) reporter.reportIncomplete(text);
  return steps;
}

async function write(run: PlanRun, plan: UndoPlan) {
  const stop = catchStopSignals("SIGHUP");
  try {
    return await applyUndo(run.cluster, plan, stop.signal, (written) => {
      stop.release();
      showWritten(run, plan, written);
    });
  } catch (error) {
    throw error === stop.signal.reason ? new CommandFailure(ExitCode.error, "interrupted") : error;
  }
}

function showWritten(run: PlanRun, plan: UndoPlan, { steps, failure }: Written): void {
  const { call, records } = run;
  const revisions = revisionsText(steps.flatMap((step) => step.revisions ?? []));
  const command = commandFor(run, `undo --revisions ${revisions}`, []);
  const rollback = revisions === "" ? "" : `To take this back: ${command}\n`;
  if (failure !== undefined) {
    const text = "Some keys may have been written; repeat the command to finish.\n";
    call.terminal.error(text + rollback);
    return;
  }
  for (const [at, step] of steps.entries())
    if (step.action !== plan.steps[at]?.action) records.tell(lineOf(step));
  records.tell([`Done: ${totals(steps, DONE)}\n`, rollback]);
  records.flush();
}

function writeRecords(records: Records, steps: readonly Step[], isDryRun: boolean): void {
  for (const step of records.isText ? [] : steps)
    records.write(
      () => ({
        key: bytesOf(step.name),
        action: step.action,
        reason: step.reason,
        dry_run: isDryRun,
        mistake_revision: keepsMistake(step) ? step.mistakeRevision : undefined,
        revisions: step.revisions,
      }),
      () => [],
    );
}
