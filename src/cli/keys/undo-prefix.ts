// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../api/gen/etcdserverpb.ts";
import { rpcErrors } from "../../api/rpc-errors.ts";
import { bytesOf } from "../../base/binary-string.ts";
import { isRpcError } from "../../client/index.ts";
import { readingOptions } from "../../recovery/history/cluster-source.ts";
import { needsItsService } from "../../recovery/undo/object-key.ts";
import { type PrefixHistory, prefixHistory } from "../../recovery/undo/prefix-history.ts";
import { restoreKey } from "../../recovery/undo/restore-key.ts";
import { isWrite, LOCK, plan, type Step } from "../../recovery/undo/undo-plan.ts";
import type { Call } from "../command.ts";
import { commandDeadline, openSession, withClient } from "../connect.ts";
import { counted } from "../counted.ts";
import { CommandFailure, ExitCode } from "../failures/exit-code.ts";
import { isConfirmed } from "../terminal/confirmation.ts";
import { differenceText, showsDifferences } from "../values/difference-text.ts";
import { Records } from "./records.ts";
import { keptMistake, laterDeletes, otherWrites } from "./undo-advice.ts";
import { type UndoQuery, wantedUndo } from "./undo-query.ts";

/** Writes in flight. */
const WRITERS = 16;
/** The preview has the changed lines of this many keys, and of each at most this many. */
const SHOWN = { keys: 20, changedLines: 40, wholeValueLines: 5 };
const LEASE_DENIED = "permission denied for it, or for another key of its lease";

/** `undo --prefix`: previews, asks, and then writes each key if it has not changed since. */
export async function undoPrefix(call: Call, prefix: string): Promise<number> {
  const { values, terminal } = call;
  const wanted = wantedUndo(call, prefix);
  const opened = await openSession(call);
  const session = { ...opened, options: { ...opened.options, waitsForRateLimits: true } };
  const records = await Records.open(call, session.format);
  const isDryRun = values.bool("dry-run");
  const options = () => ({ deadlineMs: commandDeadline(values) });
  const warn = (text: string | false | undefined): void => {
    records.flush();
    if (text) terminal.error(`Warning: ${text}\n`);
  };
  await withClient(readingOptions(session.options), async (client) => {
    const query = { ...wanted, call, session, client, options };
    const history = await prefixHistory(query);
    const steps = await plan(query, history);
    const writes = steps.filter(isWrite);
    preview(records, query, history, steps, await differencesOf(query, writes));
    for (const warning of [...history.warnings, ...wanted.selection.warnings()]) warn(warning);
    if (wanted.target.kind === "time" && !wanted.isDeletedOnly) warn(otherWrites(query, history));
    const warnOfKept = (among: readonly Step[]): void => {
      for (const step of among) if (keepsMistake(step)) warn(keptMistake(query, history, step));
    };
    warnOfKept(steps);
    // Repeated later, `--to 10m` could take a good write, or this run's, for the mistake.
    if (wanted.target.kind === "time" && writes.length > 0)
      records.tell([`To repeat this, use --to ${history.targetRevision} instead of the time.\n`]);
    const { untilRevision } = history.changes;
    if (wanted.until?.kind === "time" && writes.length > 0 && Number.isFinite(untilRevision))
      records.tell([`To repeat this, use --until ${untilRevision} instead of the time.\n`]);
    records.flush();
    if (!isDryRun && writes.length > 0) {
      confirm(query, writes.length);
      for (const isLast of [false, true])
        await write(
          query,
          writes.filter(({ name }) => needsItsService(name) === isLast),
        );
      for (const step of writes) if (!isWrite(step)) records.tell(lineOf(step));
      records.tell([`Done: ${totals(steps, ["restored", "deleted", "kept", "skipped"])}\n`]);
      warnOfKept(writes);
    }
    for (const step of steps) {
      const { name, action, reason } = step;
      const members = {
        key: bytesOf(name),
        action,
        reason,
        dry_run: isDryRun,
        mistake_revision: keepsMistake(step) ? step.mistakeRevision : undefined,
      };
      if (!records.isText)
        records.write(
          () => members,
          () => [],
        );
    }
    // With --until, the user has said which deletes were intended.
    if (wanted.until === undefined) warn(laterDeletes(query, history, steps));
    if (steps.some(({ reason }) => reason === LEASE_DENIED)) {
      const text = "some keys with leases were skipped: permission denied; repeat this as root";
      throw new CommandFailure(ExitCode.error, text);
    }
  }).finally(() => records.flush());
  return ExitCode.success;
}

function keepsMistake({ action, mistakeRevision }: Step): boolean {
  return action === "keep" && mistakeRevision > 0;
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
async function differencesOf({ call, client, options }: UndoQuery, writes: readonly Step[]) {
  const texts = new Map<Step, string>();
  for (const step of showsDifferences(call) ? writes.slice(0, SHOWN.keys) : []) {
    const [key, after] = [bytesOf(step.name), step.before?.value];
    const { kvs } = await client.call(KVService.range, { key }, { ...options(), repeatable: true });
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

/** Changes the action of each step that could not be written. */
async function write({ call, client, options }: UndoQuery, steps: readonly Step[]) {
  let next = 0;
  const writer = async (): Promise<void> => {
    for (let step = steps[next++]; step !== undefined; step = steps[next++]) {
      const { name, before } = step;
      const outcome = await restoreKey(client, bytesOf(name), step, before, options()).catch(
        (error: unknown) => {
          // A lease may have keys outside the prefix; that must not stop the other writes.
          if (!before?.lease || !isRpcError(error, rpcErrors.permissionDenied)) throw error;
          Object.assign(step, { action: "skip", reason: LEASE_DENIED });
        },
      );
      if (outcome === "changed")
        Object.assign(step, { action: "keep", reason: "changed just now" });
      if (outcome === "leaseExpired")
        Object.assign(step, { action: "skip", reason: "its lease has expired" });
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, writer)).catch((error: unknown) => {
    next = steps.length;
    call.terminal.error("Some keys may have been written; repeat the command to finish.\n");
    throw error;
  });
}
