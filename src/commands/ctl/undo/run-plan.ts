// SPDX-License-Identifier: Apache-2.0
//
// What every undo of many keys does with its plan: show it, ask, write it, and check the result.

import { KVService } from "../../../api/gen/etcdserverpb.ts";
import { bytesOf } from "../../../base/binary-string.ts";
import { counted } from "../../../base/counted.ts";
import { escapeForTerminal } from "../../../base/terminal-text.ts";
import type { Call } from "../../../cli/command.ts";
import type { Session } from "../../../cli/connect.ts";
import { CommandFailure, ExitCode } from "../../../cli/failures/exit-code.ts";
import type { Records } from "../../../cli/keys/records.ts";
import { commandFor } from "../../../cli/keys/undo-query.ts";
import { isConfirmed } from "../../../cli/terminal/confirmation.ts";
import { differenceText, showsDifferences } from "../../../cli/values/difference-text.ts";
import { revisionsText } from "../../../recovery/changes/find-change.ts";
import { allocate } from "../../../recovery/undo/allocate.ts";
import { planObjects } from "../../../recovery/undo/plan-objects.ts";
import { readBack } from "../../../recovery/undo/read-back.ts";
import { readRelatedObjects } from "../../../recovery/undo/read-related-objects.ts";
import { isWrite, LOCK, type Step } from "../../../recovery/undo/undo-plan.ts";
import { type Cluster, callOptions } from "../../../recovery/undo/undo-request.ts";
import { LEASE_DENIED, writePlan } from "../../../recovery/undo/write-plan.ts";
import { keepsMistake } from "./undo-advice.ts";

/** The preview has the changed lines of this many keys, and of each at most this many. */
const SHOWN = { keys: 20, changedLines: 40, wholeValueLines: 5 };

export interface PlanRun {
  readonly call: Call;
  readonly session: Session;
  readonly cluster: Cluster;
  readonly records: Records;
  /** The lines that end the preview. */
  summary(steps: readonly Step[]): readonly string[];
  doubts(steps: readonly Step[]): readonly string[];
}

/** Returns the steps as they have turned out. */
export async function runPlan(run: PlanRun, given: readonly Step[]): Promise<readonly Step[]> {
  const { call, cluster, records } = run;
  const { values, reporter } = call;
  const related = await readRelatedObjects(cluster, given);
  let steps = planObjects(given, related, Date.now());
  await preview(run, steps);
  const doubts = [...run.doubts(steps), ...related.doubts];
  if (doubts.length > 0 && !values.bool("force")) writeRecords(records, steps, true);
  records.flush();
  reporter.refuseUnlessForced(...doubts);
  const count = steps.filter(isWrite).length;
  if (!values.bool("dry-run") && count > 0) {
    confirm(run, count);
    steps = await write(run, steps);
  }
  writeRecords(records, steps, values.bool("dry-run"));
  for (const { omission } of steps) if (omission !== undefined) reporter.reportIncomplete(omission);
  if (steps.some(({ reason }) => reason === LEASE_DENIED))
    reporter.reportIncomplete(
      "some keys with leases were skipped: permission denied; repeat this as root",
    );
  return steps;
}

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

function lineOf({ name, action, reason }: Step) {
  return [`${action} `.padEnd(8), bytesOf(name), reason === undefined ? "\n" : ` (${reason})\n`];
}

async function preview({ call, cluster, records, summary }: PlanRun, steps: readonly Step[]) {
  const writes = showsDifferences(call)
    ? steps.filter((step) => isWrite(step) && !step.isDerived)
    : [];
  const shown = new Set(writes.slice(0, SHOWN.keys));
  for (const step of steps.filter(({ action }) => action !== "exclude")) {
    records.tell(lineOf(step));
    if (!shown.has(step)) continue;
    const [key, after] = [
      bytesOf(step.name),
      step.action === "delete" ? undefined : step.before?.value,
    ];
    const { kvs } = await cluster.client.call(
      KVService.range,
      { key },
      { ...callOptions(cluster), repeatable: true },
    );
    const before = kvs[0]?.value;
    const linesMax = before && after ? SHOWN.changedLines : SHOWN.wholeValueLines;
    records.tell([differenceText(call, { key, before, after }, linesMax)]);
  }
  if (shown.size < writes.length)
    records.tell([`Values are shown for the first ${SHOWN.keys} keys; diff --values shows all.\n`]);
  for (const step of steps)
    if (step.action === "exclude" && step.reason !== undefined) records.tell(lineOf(step));
  for (const { action, omission } of steps)
    if (omission !== undefined && action !== "conflict") records.tell([`Note: ${omission}\n`]);
  records.tell(summary(steps).map((line) => `${line}\n`));
  if (steps.some(({ reason }) => reason === LOCK))
    records.tell([
      "Keys that end in their lease's ID are locks; --include-locks undoes them too.\n",
    ]);
}

function confirm({ call: { values, terminal }, session }: PlanRun, count: number): void {
  if (values.bool("yes")) return;
  if (!terminal.inIsTerminal())
    throw new CommandFailure(ExitCode.error, "not changed: without a terminal, confirm with --yes");
  if (!isConfirmed(terminal, session.context, `Write ${counted(count, "key")}?`))
    throw new CommandFailure(ExitCode.error, "not changed");
}

async function write(run: PlanRun, steps: readonly Step[]): Promise<Step[]> {
  const { call, cluster, records } = run;
  const results = await writePlan(cluster.client, steps, () => callOptions(cluster)).catch(
    (error: unknown) => {
      call.terminal.error("Some keys may have been written; repeat the command to finish.\n");
      throw error;
    },
  );
  for (const [at, step] of results.entries())
    if (step.action !== steps[at]?.action) records.tell(lineOf(step));
  records.tell([`Done: ${totals(results, ["restored", "deleted", "kept", "skipped"])}\n`]);
  const revisions = revisionsText(results.flatMap((step) => step.revisions ?? []));
  if (revisions !== "")
    records.tell([`To take this back: ${commandFor(run, `undo --revisions ${revisions}`, [])}\n`]);
  records.flush();
  if (!(await allocate(cluster, results)))
    call.reporter.reportIncomplete(
      "the ports and addresses of some Services could not be reserved; create no Service for three minutes",
    );
  for (const [{ name }, fate] of await readBack(cluster, results))
    call.reporter.reportIncomplete(
      `${escapeForTerminal(bytesOf(name))} has not stayed: ${fate}; etcdx changes --all shows by whom`,
    );
  return results;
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
