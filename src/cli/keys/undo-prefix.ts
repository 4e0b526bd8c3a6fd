// SPDX-License-Identifier: Apache-2.0

import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { rpcErrors } from "../../api/rpc-errors.ts";
import { binaryString, bytesOf } from "../../base/binary-string.ts";
import { equalBytes } from "../../base/bytes.ts";
import { RpcError, withinRateLimits } from "../../client/index.ts";
import { readIdentities } from "../../offline/archive/identities.ts";
import type { KeyChange } from "../../offline/archive/key-changes.ts";
import type { Call } from "../command.ts";
import { commandDeadline, openSession, withClient } from "../connect.ts";
import { badArguments, CommandFailure, ExitCode } from "../failures/exit-code.ts";
import { recoveryTarget, wantedTimeline } from "../flags/recovery-flags.ts";
import { behind, prefixRange } from "../key-range.ts";
import { leaseHex } from "../print/lease-hex.ts";
import { offlineNow } from "../util/database.ts";
import { clusterSource, readingOptions } from "./cluster-source.ts";
import { eachPair } from "./key-source.ts";
import { type HistoryQuery, type PrefixHistory, prefixHistory } from "./prefix-history.ts";
import { Records } from "./records.ts";
import { hasExpired, isLockKey, restoreKey } from "./restore-key.ts";

/** Writes in flight. */
const WRITERS = 16;
const LEASE_DENIED = "permission denied for it, or for another key of its lease";
const LOCK = "a lock or election";

type Action = "restore" | "delete" | "keep" | "skip";

interface Step {
  readonly name: string;
  readonly before: KeyChange["before"];
  /** The guard of the write; 0 for a key that does not exist. */
  readonly modRevision: number;
  action: Action;
  reason: string | undefined;
}

/** `undo --prefix`: previews, asks, and then writes each key if it has not changed since. */
export async function undoPrefix(call: Call, prefix: string): Promise<number> {
  const { values, terminal } = call;
  const wanted = { ...wantedBy(call), range: prefixRange(prefix) };
  const opened = await openSession(call);
  const session = { ...opened, options: { ...opened.options, waitsForRateLimits: true } };
  const records = await Records.open(call, session.format);
  const isDryRun = values.bool("dry-run");
  const options = () => ({ deadlineMs: commandDeadline(values) });
  await withClient(readingOptions(session.options), async (client) => {
    const query = { ...wanted, call, session, client, options };
    const history = await prefixHistory(query);
    if (history.warning !== undefined) terminal.error(`Warning: ${history.warning}\n`);
    const steps = await plan(query, history);
    const writes = steps.filter(isWrite);
    preview(records, history, steps);
    const doubt = wanted.target.kind === "time" && otherWrites(history, wanted.untilRevision);
    if (doubt) {
      records.flush();
      terminal.error(`Warning: ${doubt}\n`);
    }
    // Repeated later, `--to 10m` could take a good write, or this run's, for the mistake.
    if (wanted.target.kind === "time" && writes.length > 0)
      records.tell([`To repeat this, use --to ${history.targetRevision} instead of the time.\n`]);
    records.flush();
    if (!isDryRun && writes.length > 0) {
      confirm(call, writes.length);
      await write(query, writes);
      for (const step of writes) if (!isWrite(step)) records.tell(lineOf(step));
      records.tell([`Done: ${totals(steps, ["restored", "deleted", "kept", "skipped"])}\n`]);
    }
    for (const { name, action, reason } of steps) {
      const members = { key: bytesOf(name), action, reason, dry_run: isDryRun };
      if (!records.isText)
        records.write(
          () => members,
          () => [],
        );
    }
    if (steps.some(({ reason }) => reason === LEASE_DENIED)) {
      const text = "some keys with leases were skipped: permission denied; repeat this as root";
      throw new CommandFailure(ExitCode.error, text);
    }
  }).finally(() => records.flush());
  return ExitCode.success;
}

function wantedBy({ values }: Call): Pick<HistoryQuery, "target" | "untilRevision" | "archive"> {
  const [to, until, directory] = [values.text("to"), values.text("until"), values.text("from")];
  if ((to !== "") === values.changed("rev"))
    throw badArguments("undo --prefix needs one point to return to: --to REVISION or --to TIME");
  const target = recoveryTarget(to || String(values.counter("rev")));
  if (target.kind === "latest") throw badArguments("--to must be a revision or a time");
  if (!/^(|latest|[1-9]\d*)$/.test(until))
    throw badArguments("--until must be a revision or latest");
  const untilRevision = until === "latest" ? Number.POSITIVE_INFINITY : Number(until);
  if (target.kind === "revision" && until !== "" && untilRevision <= target.revision)
    throw badArguments("--until must be after --to");
  const identity = values.text("identity");
  if (identity !== "" && directory === "") throw badArguments("--identity needs --from");
  const identities = offlineNow(() => readIdentities(identity));
  const archive = { location: directory, timeline: wantedTimeline(values), identities };
  return { target, untilRevision, archive: directory ? archive : undefined };
}

/** What to do with each key that differs from the target, in key order. */
async function plan(query: HistoryQuery, history: PrefixHistory): Promise<Step[]> {
  const { call, client, range, options } = query;
  const unseen = new Map(history.keys);
  const steps: Step[] = [];
  const expired = new Map([[0n, false]]);
  const add = async (name: string, change: KeyChange, now?: KeyValue): Promise<void> => {
    const lease = change.before?.lease ?? 0n;
    if (!expired.has(lease)) expired.set(lease, await hasExpired(client, lease, options()));
    const isExpired = expired.get(lease) === true;
    const dropsLease = isExpired && call.values.bool("drop-expired-leases");
    const before = change.before && dropsLease ? { ...change.before, lease: 0n } : change.before;
    const decision = decide({ ...change, before }, now, history, isExpired && !dropsLease);
    if (decision === undefined) return;
    const step = { name, before, modRevision: now?.modRevision ?? 0, ...decision };
    // Creating such a key blocks the lock, and deleting one gives it a second holder.
    const lockLease = now === undefined ? lease : before === undefined ? now.lease : 0n;
    if (isWrite(step) && isLockKey(bytesOf(name), lockLease) && !call.values.bool("include-locks"))
      steps.push({ ...step, action: "skip", reason: LOCK });
    else steps.push(step);
  };
  const patienceMs = commandDeadline(call.values) - Date.now();
  const source = await clusterSource({ client, range, revision: 0, patienceMs });
  let rest = range;
  // The client does not repeat streams by itself.
  await withinRateLimits({}, async () => {
    for await (const now of eachPair(source, rest)) {
      rest = { ...range, key: behind(now.key) };
      const name = binaryString(now.key);
      const change = unseen.get(name);
      unseen.delete(name);
      if (change !== undefined) await add(name, change, now);
      else if (now.modRevision > history.targetRevision)
        await add(name, { existed: false, before: undefined, revision: 0, isDeleted: false }, now);
    }
  });
  for (const [name, change] of unseen) await add(name, change);
  return steps.sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** Undefined for a key that already is as it was, such as after an interrupted run. */
function decide(
  { before, existed, revision, isDeleted }: KeyChange,
  now: KeyValue | undefined,
  { untilRevision }: PrefixHistory,
  isLeaseExpired: boolean,
): Pick<Step, "action" | "reason"> | undefined {
  if (now === undefined && !existed) return undefined;
  if (now && before && now.lease === before.lease && equalBytes(now.value, before.value))
    return undefined;
  if (now !== undefined && (now.modRevision !== revision || revision > untilRevision))
    return { action: "keep", reason: `written at revision ${now.modRevision}` };
  if (now === undefined && (!isDeleted || revision > untilRevision))
    return { action: "keep", reason: `deleted ${isDeleted ? "at" : "after"} revision ${revision}` };
  if (isLeaseExpired) return { action: "skip", reason: "its lease has expired" };
  if (before === undefined) return { action: "delete", reason: undefined };
  const reason = before.lease === 0n ? undefined : `with lease ${leaseHex(before.lease)}`;
  return { action: "restore", reason };
}

function isWrite({ action }: Step): boolean {
  return action === "restore" || action === "delete";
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

function preview(records: Records, history: PrefixHistory, steps: readonly Step[]): void {
  const { targetRevision, untilRevision } = history;
  for (const step of steps) records.tell(lineOf(step));
  const scope =
    untilRevision === 0
      ? `No changes after revision ${targetRevision}`
      : Number.isFinite(untilRevision)
        ? `Changes after revision ${targetRevision}, up to revision ${untilRevision}`
        : `All changes after revision ${targetRevision}`;
  records.tell([`${scope}: ${totals(steps, ["to restore", "to delete", "to keep", "to skip"])}\n`]);
  if (steps.some(({ action }) => action === "keep"))
    records.tell(["Later changes are kept; --until REVISION undoes them too, up to that one.\n"]);
  if (steps.some(({ reason }) => reason === LOCK))
    records.tell([
      "Keys that end in their lease's ID are locks; --include-locks undoes them too.\n",
    ]);
}

/** A time rarely falls right before the mistake: in a busy prefix, an ordinary write comes first. */
function otherWrites(history: PrefixHistory, givenUntil: number): string | undefined {
  const counts = new Map<number, number>();
  for (const { revision } of history.keys.values())
    counts.set(revision, (counts.get(revision) ?? 0) + 1);
  const { untilRevision } = history;
  const isReverted = ([revision]: [number, number]): boolean => revision <= untilRevision;
  const others = [...counts].filter((change) =>
    givenUntil === 0 ? !isReverted(change) : isReverted(change),
  );
  const [revision, keys] = others.sort((a, b) => b[1] - a[1] || a[0] - b[0])[0] ?? [];
  if (revision === undefined || (givenUntil !== 0 && others.length === 1)) return undefined;
  const reverted =
    givenUntil === 0
      ? `only the first write after that time, revision ${untilRevision}, which may not be the mistake. The largest later write is kept:`
      : `${others.length} writes after that time, which may not all be mistakes. The largest is`;
  const size = keys === 1 ? "1 key" : `${keys} keys`;
  return `this reverts ${reverted} revision ${revision}, with ${size}; to revert only that, use --to ${revision - 1}`;
}

function confirm({ values, terminal }: Call, count: number): void {
  if (values.bool("yes")) return;
  if (!terminal.inIsTerminal())
    throw new CommandFailure(ExitCode.error, "not changed: without a terminal, confirm with --yes");
  terminal.error(`Write ${count === 1 ? "1 key" : `${count} keys`}? [y/N] `);
  if (!/^y(es)?$/i.test(terminal.line(false)?.trim() ?? ""))
    throw new CommandFailure(ExitCode.error, "not changed");
}

function isDenied(error: unknown): boolean {
  return error instanceof RpcError && error.details === rpcErrors.permissionDenied.message;
}

/** Changes the action of each step that could not be written. */
async function write({ call, client, options }: HistoryQuery, steps: readonly Step[]) {
  let next = 0;
  const writer = async (): Promise<void> => {
    for (let step = steps[next++]; step !== undefined; step = steps[next++]) {
      const { name, before } = step;
      const outcome = await restoreKey(client, bytesOf(name), step, before, options()).catch(
        (error: unknown) => {
          // A lease may have keys outside the prefix; that must not stop the other writes.
          if (!before?.lease || !isDenied(error)) throw error;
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
