// SPDX-License-Identifier: Apache-2.0

import { counted } from "../../../base/counted.ts";
import type { Call } from "../../../cli/command.ts";
import { durationMs, openSession, withClient } from "../../../cli/connect.ts";
import { ExitCode } from "../../../cli/failures/exit-code.ts";
import { savedArchiveOf } from "../../../cli/flags/recovery-flags.ts";
import { archiveReader } from "../../../cli/keys/open-archive.ts";
import { historyOf } from "../../../cli/keys/open-history.ts";
import { Records } from "../../../cli/keys/records.ts";
import {
  relatedCommand,
  type UndoQuery,
  undoCommand,
  wantedUndo,
} from "../../../cli/keys/undo-query.ts";
import type { Client } from "../../../client/index.ts";
import { readingOptions } from "../../../recovery/history/cluster-source.ts";
import { RevisionTimes } from "../../../recovery/history/revision-times.ts";
import { preparePeriodUndo } from "../../../recovery/revert/index.ts";
import type { PrefixHistory } from "../../../recovery/undo/prefix-history.ts";
import { isWrite, type Step } from "../../../recovery/undo/undo-plan.ts";
import type { UndoSources } from "../../../recovery/undo/undo-request.ts";
import { confirm, refuseUnlessForced, runPlan, showPlan, totals } from "./run-plan.ts";
import { doubtsOf, lacksOf, noticesOf } from "./undo-advice.ts";

/** `undo --prefix`: previews, asks, and then writes each key if it has not changed since. */
export async function undoPrefix(call: Call, prefix: string): Promise<number> {
  const wanted = wantedUndo(call, prefix);
  const opened = await openSession(call);
  const session = { ...opened, options: { ...opened.options, waitsForRateLimits: true } };
  const query = { ...wanted, call, session };
  const archive = savedArchiveOf(call.values);
  const records = await Records.open(call, session.format);
  await withClient(readingOptions(session.options), async (client) => {
    const cluster = sourcesOf(query, client, archive);
    const run = { call, session, cluster, records };
    const plan = await preparePeriodUndo(query, cluster);
    const facts = plan.history;
    await showPlan(run, plan, summaryOf(query, facts, plan.steps));
    refuseUnlessForced(run, plan, doubtsOf(query, facts, plan.steps));
    confirm(run, plan);
    const steps = await runPlan(run, plan);
    for (const text of noticesOf(query, facts, steps)) call.reporter.note(text);
    for (const text of lacksOf(query, facts, steps)) call.reporter.reportIncomplete(text);
  }).finally(() => records.flush());
  return ExitCode.success;
}

function sourcesOf(query: UndoQuery, client: Client, archive: UndoSources["archive"]): UndoSources {
  const { call, session } = query;
  return {
    client,
    patienceMs: durationMs(call.values, "command-timeout"),
    history: historyOf(call, session, client),
    revisionsAt: (unixMs, advice) =>
      RevisionTimes.with(session.options, (times) => times.revisionsAt(unixMs, advice)),
    archive,
    withArchive: archiveReader(call),
    reporter: call.reporter,
    commands: {
      undoDeleted: (revision) => undoCommand(query, `--deleted --prefix --to ${revision}`),
      diffFrom: (revision) => relatedCommand(query, `diff --from-rev ${revision}`, []),
    },
  };
}

function summaryOf(
  { isDeletedOnly, selection, target, until }: UndoQuery,
  { targetRevision, changes }: PrefixHistory,
  steps: readonly Step[],
): string[] {
  const { untilRevision } = changes;
  const scope =
    untilRevision === 0
      ? `No changes after revision ${targetRevision}`
      : Number.isFinite(untilRevision)
        ? `Changes after revision ${targetRevision}, up to revision ${untilRevision}`
        : `All changes after revision ${targetRevision}`;
  const excluded = steps.filter(({ action }) => action === "exclude").length;
  const created = [...changes.keys.values()].filter(
    ({ isSelected, existed, isDeleted }) => isSelected && !existed && isDeleted,
  ).length;
  const hasWrites = steps.some(isWrite);
  return [
    `${scope}: ${totals(steps)}`,
    selection.flags.length > 0 && `The selection leaves out ${counted(excluded, "changed key")}.`,
    isDeletedOnly &&
      created > 0 &&
      `Not included: ${counted(created, "key")} created after --to and deleted since.`,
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
