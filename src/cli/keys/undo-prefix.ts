// SPDX-License-Identifier: Apache-2.0

import { rpcErrors } from "../../api/rpc-errors.ts";
import { bytesOf } from "../../base/binary-string.ts";
import { withoutCredentials } from "../../base/bucket-url.ts";
import { variableOf } from "../../base/flag-input.ts";
import { shellWord } from "../../base/shell-word.ts";
import { RpcError } from "../../client/index.ts";
import { readIdentities } from "../../offline/archive/identities.ts";
import type { Call } from "../command.ts";
import { commandDeadline, openSession, withClient } from "../connect.ts";
import { badArguments, CommandFailure, ExitCode } from "../failures/exit-code.ts";
import { recoveryTarget, wantedTimeline } from "../flags/recovery-flags.ts";
import { prefixRange } from "../key-range.ts";
import { offlineNow } from "../util/database.ts";
import { readingOptions } from "./cluster-source.ts";
import { type HistoryQuery, type PrefixHistory, prefixHistory } from "./prefix-history.ts";
import { Records } from "./records.ts";
import { restoreKey } from "./restore-key.ts";
import { isWrite, LOCK, plan, type Step } from "./undo-plan.ts";

/** Writes in flight. */
const WRITERS = 16;
const LEASE_DENIED = "permission denied for it, or for another key of its lease";
/** The flags that select the cluster and the archive, which a suggested command repeats. */
const SOURCE_FLAGS = [
  "from",
  "timeline",
  "history",
  "identity",
  "cacert",
  "cert",
  "key",
  "discovery-srv",
  "discovery-srv-name",
];
const SECURITY_FLAGS = ["insecure-transport", "insecure-discovery", "insecure-skip-tls-verify"];

/** `undo --prefix`: previews, asks, and then writes each key if it has not changed since. */
export async function undoPrefix(call: Call, prefix: string): Promise<number> {
  const { values, terminal } = call;
  const wanted = { ...wantedBy(call), range: prefixRange(prefix) };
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
    preview(records, history, steps, wanted.isDeletedOnly);
    for (const warning of history.warnings) warn(warning);
    if (wanted.target.kind === "time" && !wanted.isDeletedOnly)
      warn(otherWrites(history, wanted.untilRevision));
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
    // With --until, the user has said which deletes were intended.
    if (wanted.untilRevision === 0) warn(laterDeletes(query, prefix, history, steps));
    if (steps.some(({ reason }) => reason === LEASE_DENIED)) {
      const text = "some keys with leases were skipped: permission denied; repeat this as root";
      throw new CommandFailure(ExitCode.error, text);
    }
  }).finally(() => records.flush());
  return ExitCode.success;
}

function wantedBy({
  values,
}: Call): Pick<HistoryQuery, "target" | "untilRevision" | "isDeletedOnly" | "archive"> {
  const [to, directory, isDeletedOnly] = [
    values.text("to"),
    values.text("from"),
    values.bool("deleted"),
  ];
  const until = values.text("until") || (isDeletedOnly ? "latest" : "");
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
  return { target, untilRevision, isDeletedOnly, archive: directory ? archive : undefined };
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

function preview(
  records: Records,
  history: PrefixHistory,
  steps: readonly Step[],
  isDeletedOnly: boolean,
): void {
  const { targetRevision, untilRevision } = history;
  for (const step of steps) records.tell(lineOf(step));
  const scope =
    untilRevision === 0
      ? `No changes after revision ${targetRevision}`
      : Number.isFinite(untilRevision)
        ? `Changes after revision ${targetRevision}, up to revision ${untilRevision}`
        : `All changes after revision ${targetRevision}`;
  records.tell([`${scope}: ${totals(steps, ["to restore", "to delete", "to keep", "to skip"])}\n`]);
  const created = [...history.keys.values()].filter((key) => !key.existed && key.isDeleted).length;
  if (isDeletedOnly && created > 0)
    records.tell([`Not included: ${keysText(created)} created after --to and deleted since.\n`]);
  if (!isDeletedOnly && steps.some(({ action }) => action === "keep"))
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
  const [revision, keys = 0] = others.sort((a, b) => b[1] - a[1] || a[0] - b[0])[0] ?? [];
  if (revision === undefined || (givenUntil !== 0 && others.length === 1)) return undefined;
  const reverted =
    givenUntil === 0
      ? `only the first write after that time, revision ${untilRevision}, which may not be the mistake. The largest later write is kept:`
      : `${others.length} writes after that time, which may not all be mistakes. The largest is`;
  return `this reverts ${reverted} revision ${revision}, with ${keysText(keys)}; to revert only that, use --to ${revision - 1}`;
}

/** Clients such as Kubernetes delete each key in a revision of its own, so one mistake has many. */
function laterDeletes(
  { call: { values, environment }, session }: HistoryQuery,
  prefix: string,
  { targetRevision }: PrefixHistory,
  steps: readonly Step[],
): string | undefined {
  const deleted = steps.filter(({ staysDeleted }) => staysDeleted);
  if (deleted.length === 0) return undefined;
  const remark = deleted.every(({ isLeaseKnown }) => isLeaseKnown)
    ? ""
    : ", perhaps by the expiry of their leases";
  // A flag that repeats a variable is an error.
  const given = (name: string): boolean =>
    values.changed(name) && !environment[variableOf("ETCDCTL_", name)];
  // Without a password, the command asks for it.
  const user = values.text("password") ? values.text("user") : values.text("user").split(":")[0];
  const flags = [
    ...SOURCE_FLAGS.filter(given).map((name) => `--${name}=${values.text(name)}`),
    ...SECURITY_FLAGS.filter(given).map((name) => `--${name}=${values.bool(name)}`),
    ...(given("user") ? [`--user=${user}`] : []),
    ...["drop-expired-leases", "include-locks"].flatMap((name) =>
      values.bool(name) ? `--${name}` : [],
    ),
    ...(given("endpoints") ? [`--endpoints=${session.options.endpoints.join()}`] : []),
  ].map((flag) => shellWord(withoutCredentials(flag)));
  const words = [`--to ${targetRevision}`, ...flags, ...(prefix.startsWith("-") ? ["--"] : [])];
  return (
    `this undo does not bring back ${keysText(deleted.length)} that later revisions have deleted${remark}. To bring back every ` +
    `deleted key, run: etcdx ctl undo --deleted --prefix ${words.join(" ")} ${shellWord(prefix)}`
  );
}

function keysText(count: number): string {
  return count === 1 ? "1 key" : `${count} keys`;
}

function confirm({ values, terminal }: Call, count: number): void {
  if (values.bool("yes")) return;
  if (!terminal.inIsTerminal())
    throw new CommandFailure(ExitCode.error, "not changed: without a terminal, confirm with --yes");
  terminal.error(`Write ${keysText(count)}? [y/N] `);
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
