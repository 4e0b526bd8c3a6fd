// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../api/gen/etcdserverpb.ts";
import { bytesOf } from "../../base/binary-string.ts";
import type { Client } from "../../client/index.ts";
import { readingOptions } from "../../recovery/history/cluster-source.ts";
import { RevisionTimes } from "../../recovery/history/revision-times.ts";
import type { PrefixHistory } from "../../recovery/undo/prefix-history.ts";
import { readUndo } from "../../recovery/undo/read-undo.ts";
import { isWrite, LOCK, planUndo, type Step } from "../../recovery/undo/undo-plan.ts";
import type { UndoSources } from "../../recovery/undo/undo-request.ts";
import { writePlan } from "../../recovery/undo/write-plan.ts";
import type { Call } from "../command.ts";
import { commandDeadline, durationMs, openSession, withClient } from "../connect.ts";
import { counted } from "../counted.ts";
import { CommandFailure, ExitCode } from "../failures/exit-code.ts";
import { isConfirmed } from "../terminal/confirmation.ts";
import { differenceText, showsDifferences } from "../values/difference-text.ts";
import { archiveReader } from "./open-archive.ts";
import { historyOf } from "./open-history.ts";
import { Records } from "./records.ts";
import { doubtsOf, keepsMistake, lacksOf } from "./undo-advice.ts";
import { relatedCommand, type UndoQuery, undoCommand, wantedUndo } from "./undo-query.ts";

/** The preview has the changed lines of this many keys, and of each at most this many. */
const SHOWN = { keys: 20, changedLines: 40, wholeValueLines: 5 };

/** `undo --prefix`: previews, asks, and then writes each key if it has not changed since. */
export async function undoPrefix(call: Call, prefix: string): Promise<number> {
  const { values, reporter } = call;
  const wanted = wantedUndo(call, prefix);
  const opened = await openSession(call);
  const session = { ...opened, options: { ...opened.options, waitsForRateLimits: true } };
  const query = { ...wanted, call, session };
  const records = await Records.open(call, session.format);
  const isDryRun = values.bool("dry-run");
  await withClient(readingOptions(session.options), async (client) => {
    const facts = await readUndo(query, sourcesOf(query, client));
    let steps = planUndo(query, facts);
    const writes = steps.filter(isWrite);
    preview(records, query, facts, steps, await differencesOf(call, client, writes));
    const doubts = doubtsOf(query, facts, steps);
    const isRefused = doubts.length > 0 && !values.bool("force");
    if (isRefused) writeRecords(records, steps, true);
    else if (writes.length > 0) tellRevisions(records, query, facts);
    records.flush();
    reporter.doubt(...doubts);
    if (!isDryRun && writes.length > 0) {
      confirm(query, writes.length);
      steps = await write(call, client, records, steps);
    }
    writeRecords(records, steps, isDryRun);
    for (const text of lacksOf(query, facts, steps)) reporter.lack(text);
  }).finally(() => records.flush());
  return ExitCode.success;
}

function sourcesOf(query: UndoQuery, client: Client): UndoSources {
  const { call, session, archive } = query;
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
      undoDeleted: (revision) =>
        undoCommand(query, { words: `--deleted --prefix --to ${revision}` }),
      diffFrom: (revision) => relatedCommand(query, `diff --from-rev ${revision}`, []),
    },
  };
}

/** Repeated later, `--to 10m` could take a good write, or this run's, for the mistake. */
function tellRevisions(records: Records, { target, until }: UndoQuery, history: PrefixHistory) {
  const { targetRevision, changes } = history;
  if (target.kind === "time")
    records.tell([`To repeat this, use --to ${targetRevision} instead of the time.\n`]);
  if (until?.kind === "time" && Number.isFinite(changes.untilRevision))
    records.tell([`To repeat this, use --until ${changes.untilRevision} instead of the time.\n`]);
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
      }),
      () => [],
    );
}

function lineOf({ name, action, reason }: Step) {
  return [action.padEnd(8), bytesOf(name), reason === undefined ? "\n" : ` (${reason})\n`];
}

function totals(steps: readonly Step[], words: readonly string[]): string {
  const count = (action: string): number => steps.filter((step) => step.action === action).length;
  return ["restore", "delete", "keep", "skip"]
    .map((each, at) => `${count(each)} ${words[at]}`)
    .join(", ");
}

/** For a person, the lines that the first writes would change. */
async function differencesOf(call: Call, client: Client, writes: readonly Step[]) {
  const texts = new Map<Step, string>();
  for (const step of showsDifferences(call) ? writes.slice(0, SHOWN.keys) : []) {
    const [key, after] = [bytesOf(step.name), step.before?.value];
    const options = { deadlineMs: commandDeadline(call.values), repeatable: true };
    const { kvs } = await client.call(KVService.range, { key }, options);
    const before = kvs[0]?.value;
    const linesMax = before && after ? SHOWN.changedLines : SHOWN.wholeValueLines;
    texts.set(step, differenceText(call, { key, before, after }, linesMax));
  }
  return texts;
}

function preview(
  records: Records,
  { isDeletedOnly, selection }: UndoQuery,
  { targetRevision, changes }: PrefixHistory,
  steps: readonly Step[],
  differences: ReadonlyMap<Step, string>,
): void {
  const { untilRevision } = changes;
  const excluded = steps.filter(({ action }) => action === "exclude");
  for (const step of steps)
    if (step.action !== "exclude") records.tell([...lineOf(step), differences.get(step) ?? ""]);
  if (differences.size > 0 && differences.size < steps.filter(isWrite).length)
    records.tell([`Values are shown for the first ${SHOWN.keys} keys; diff --values shows all.\n`]);
  for (const step of excluded) if (step.reason !== undefined) records.tell(lineOf(step));
  const scope =
    untilRevision === 0
      ? `No changes after revision ${targetRevision}`
      : Number.isFinite(untilRevision)
        ? `Changes after revision ${targetRevision}, up to revision ${untilRevision}`
        : `All changes after revision ${targetRevision}`;
  records.tell([`${scope}: ${totals(steps, ["to restore", "to delete", "to keep", "to skip"])}\n`]);
  if (selection.flags.length > 0)
    records.tell([`The selection leaves out ${counted(excluded.length, "changed key")}.\n`]);
  const created = [...changes.keys.values()].filter(
    ({ isSelected, existed, isDeleted }) => isSelected && !existed && isDeleted,
  ).length;
  if (isDeletedOnly && created > 0)
    records.tell([
      `Not included: ${counted(created, "key")} created after --to and deleted since.\n`,
    ]);
  if (!isDeletedOnly && steps.some(({ action }) => action === "keep"))
    records.tell(["Later changes are kept; --until REVISION undoes them too, up to that one.\n"]);
  if (steps.some(({ reason }) => reason === LOCK))
    records.tell([
      "Keys that end in their lease's ID are locks; --include-locks undoes them too.\n",
    ]);
}

function confirm({ call: { values, terminal }, session }: UndoQuery, count: number): void {
  if (values.bool("yes")) return;
  if (!terminal.inIsTerminal())
    throw new CommandFailure(ExitCode.error, "not changed: without a terminal, confirm with --yes");
  if (!isConfirmed(terminal, session.context, `Write ${counted(count, "key")}?`))
    throw new CommandFailure(ExitCode.error, "not changed");
}

async function write(call: Call, client: Client, records: Records, steps: readonly Step[]) {
  const options = () => ({ deadlineMs: commandDeadline(call.values) });
  const results = await writePlan(client, steps, options).catch((error: unknown) => {
    call.terminal.error("Some keys may have been written; repeat the command to finish.\n");
    throw error;
  });
  for (const [at, step] of results.entries()) if (step !== steps[at]) records.tell(lineOf(step));
  records.tell([`Done: ${totals(results, ["restored", "deleted", "kept", "skipped"])}\n`]);
  return results;
}
