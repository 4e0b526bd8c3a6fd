// SPDX-License-Identifier: Apache-2.0

import { binaryString } from "../../../base/binary-string.ts";
import { encodeText } from "../../../base/byte-text.ts";
import { counted } from "../../../base/counted.ts";
import { printable } from "../../../base/terminal-text.ts";
import type { Call } from "../../../cli/command.ts";
import { openSession } from "../../../cli/connect.ts";
import { badArguments, ExitCode } from "../../../cli/failures/exit-code.ts";
import { selectionOf } from "../../../cli/flags/selection-flags.ts";
import { auditIndex } from "../../../cli/keys/audit-logs.ts";
import { readableRange, withWrites } from "../../../cli/keys/open-writes.ts";
import { questionOf, totals } from "../../../cli/keys/plan-text.ts";
import { Records } from "../../../cli/keys/records.ts";
import {
  commandFor,
  leaseRules,
  leaseSwitches,
  revertKeyCommand,
} from "../../../cli/keys/undo-query.ts";
import {
  type Change,
  parseChangeId,
  type Revisions,
  revisionsText,
  spansOf,
} from "../../../recovery/changes/change.ts";
import { type Part, revisionsOf } from "../../../recovery/changes/parts.ts";
import { whatOf } from "../../../recovery/changes/summary.ts";
import {
  type ChangeUndo,
  type ChangeUndoPlan,
  prepareChangeUndo,
  prepareRevisionsUndo,
} from "../../../recovery/revert/index.ts";
import { shown } from "../../../recovery/undo/conflict.ts";
import type { Selection } from "../../../recovery/undo/selection.ts";
import { CHANGED } from "../../../recovery/undo/write-plan.ts";
import { askForParts, partsTable, uncertaintyText } from "./choose-parts.ts";
import { confirm, type PlanRun, refuseUnlessForced, runPlan, showPlan } from "./run-plan.ts";

interface ChangeRun extends PlanRun {
  readonly undo: ChangeUndo;
  readonly prefix: string;
  readonly selection: Selection;
}

/**
 * `undo --change` and `undo --revisions`.
 * @param prefix only keys with this prefix are written
 */
export async function undoChange(call: Call, prefix: string): Promise<number> {
  const { values, reporter } = call;
  const wanted = wantedRevisions(call);
  const selection = selectionOf(values, prefix);
  const start = binaryString(encodeText(prefix));
  const session = await openSession(call);
  const records = await Records.open(call, session.format);
  await withWrites(call, session, async (sources) => {
    const undo: ChangeUndo = {
      sources: { ...sources, audit: values.changed("change") ? await auditIndex(call) : undefined },
      range: await readableRange(sources, prefix),
      isSelected: (name) => name.startsWith(start) && selection.has(name),
      ...leaseRules(call),
      revertKeyCommand: (name, revision) =>
        revertKeyCommand({ call, session, prefix }, name, revision, "latest"),
    };
    const run = { call, session, records, cluster: sources.cluster, undo, prefix, selection };
    const plan = await (values.changed("change") ? confirmChanges : confirmRevisions)(run, wanted);
    for (const { name, reason, isDerived } of await runPlan(run, plan))
      if (reason === CHANGED && !isDerived)
        reporter.reportIncomplete(
          `${shown(name)} was written at the same moment; repeat the command`,
        );
  }).finally(() => records.flush());
  return ExitCode.success;
}

async function confirmRevisions(run: ChangeRun, spans: readonly Revisions[]) {
  const plan = await prepareRevisionsUndo(run.undo, spans);
  await show(run, plan, "Those revisions");
  refuseUnlessForced(run, plan, selectionDoubts(run, plan));
  confirm(run, plan);
  return plan;
}

async function confirmChanges(run: ChangeRun, ids: readonly [Revisions, ...Revisions[]]) {
  const { values, terminal } = run.call;
  const plan = await prepareChangeUndo(run.undo, ids);
  await show(run, plan, titleOf(plan.named));
  const doubts = selectionDoubts(run, plan);
  if (!plan.isCertain && terminal.inIsTerminal() && !values.bool("yes"))
    return chooseParts(run, plan, plan.parts, doubts);
  if (!plan.isCertain) doubts.push(uncertaintyText(plan.parts, (some) => commandOf(run, some)));
  refuseUnlessForced(run, plan, doubts);
  confirm(run, plan);
  return plan;
}

/** Each other choice gets a plan of its own, so the user confirms only what has been shown. */
async function chooseParts(
  run: ChangeRun,
  suggested: ChangeUndoPlan,
  parts: readonly Part[],
  doubts: readonly string[],
): Promise<ChangeUndoPlan> {
  const { values, terminal } = run.call;
  let plan = suggested;
  let chosen: ReadonlySet<Part> = new Set(parts.filter(({ isNamed }) => isNamed));
  for (;;) {
    run.records.flush();
    terminal.error(partsTable(parts, chosen));
    refuseUnlessForced(run, plan, doubts);
    const next = !values.bool("dry-run") && askForParts(run, questionOf(plan), parts, chosen);
    if (!next) return plan;
    chosen = next;
    plan = await prepareRevisionsUndo(run.undo, spansOf(revisionsOf([...chosen])));
    await show(run, plan, "The chosen parts");
  }
}

function show(run: ChangeRun, plan: ChangeUndoPlan, title: string): Promise<void> {
  const { steps, keys } = plan;
  const left = keys.changed - keys.selected;
  return showPlan(run, plan, [
    `${title}: ${steps.length === 0 ? "nothing to revert" : totals(steps)}`,
    ...(left > 0 ? [`The selection leaves out ${counted(left, "changed key")}.`] : []),
  ]);
}

function titleOf(named: readonly Change[]): string {
  const [change, other] = named;
  return change !== undefined && other === undefined
    ? `Change ${change.id} (${printable(whatOf(change))})`
    : `Changes ${named.map(({ id }) => id).join(", ")}`;
}

function selectionDoubts({ selection, prefix }: ChangeRun, { keys }: ChangeUndoPlan): string[] {
  const doubts = selection.doubts("key of the change");
  if (keys.selected === 0)
    doubts.push(
      `the change has no key under ${printable(prefix)}, or none that the selection includes`,
    );
  return doubts;
}

/** The undo of exactly these parts. */
function commandOf(run: ChangeRun, parts: readonly Part[]): string {
  const { call, prefix, selection } = run;
  // A transaction can have keys outside the selection. A pattern that applies to none would be rejected.
  const isCut = parts.some(
    ({ change, effects }) => change.first === change.last && effects.size < change.effects.size,
  );
  const flags = [...(isCut ? selection.flags : []), ...leaseSwitches(call)];
  const words = `undo --revisions ${revisionsText(revisionsOf(parts))}`;
  return commandFor(run, words, prefix ? [...flags, "--prefix"] : flags, prefix || undefined);
}

function wantedRevisions({ values }: Call): [Revisions, ...Revisions[]] {
  const flag = values.changed("change") ? "change" : "revisions";
  const [first, ...others] = [...new Set(values.list(flag))].map(parseChangeId);
  if (first !== undefined && others.every((span) => span !== undefined)) return [first, ...others];
  throw badArguments(
    flag === "change"
      ? "--change needs IDs that etcdx changes lists, such as 5120-5127 or 5120-5127,5131"
      : "--revisions needs a list such as 5120-5125,5127",
  );
}
