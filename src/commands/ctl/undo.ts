// SPDX-License-Identifier: Apache-2.0

import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { rpcErrors } from "../../api/rpc-errors.ts";
import { encodeText } from "../../base/byte-text.ts";
import { leaseHex } from "../../base/lease-hex.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { escapeForTerminal } from "../../base/terminal-text.ts";
import { type Call, command } from "../../cli/command.ts";
import { durationMs, openSession, withClient } from "../../cli/connect.ts";
import { forceFlag } from "../../cli/failures/command-reporter.ts";
import { badArguments, CommandFailure, ExitCode } from "../../cli/failures/exit-code.ts";
import { boolFlag, int64Flag, listFlag, textFlag } from "../../cli/flags/flag.ts";
import { restoreFlags, selectionFlags } from "../../cli/flags/key-flags.ts";
import { auditLogFlag, savedArchiveFlags, savedArchiveOf } from "../../cli/flags/recovery-flags.ts";
import { viewFlags } from "../../cli/flags/view-flags.ts";
import { CtlGroup } from "../../cli/help/command-groups.ts";
import { historyOf } from "../../cli/keys/open-history.ts";
import { Records } from "../../cli/keys/records.ts";
import { leaseRules } from "../../cli/keys/undo-query.ts";
import { differenceText, showsDifferences } from "../../cli/values/difference-text.ts";
import { isRpcError } from "../../client/index.ts";
import { lastVersionBefore, NotInHistory } from "../../recovery/undo/restore-key.ts";
import { LEASE_EXPIRED, LOCK } from "../../recovery/undo/step.ts";
import type { WantedVersion } from "./undo/archived-version.ts";

/** The flags that only some forms take. */
const FORM_FLAGS = {
  "--prefix": ["to", "until", "deleted"],
  "--prefix or --change": ["yes", ...Object.keys(selectionFlags)],
};

export const undo = command({
  words: ["undo"],
  group: CtlGroup.keyValue,
  isOwn: true,
  isTopic: true,
  summary: "Reverts a change, the last write of a key, or a mistake under a prefix",
  description:
    "With --change, it reverts changes that `etcdx changes` lists. It shows its plan, asks, writes, and\n" +
    "reads the result back. Kubernetes' controllers can keep running. Later edits stay: of an object that\n" +
    "was written again, only the fields of the change are reverted. A conflict leaves that object alone,\n" +
    "and gives exit code 7.\n\n" +
    "etcd does not record which command made a write. If a change has several parts, or another one close\n" +
    "in time may belong to it, the question lets you add and drop parts. With --yes, or without a terminal,\n" +
    "the undo then changes nothing, and prints an `undo --revisions` command for each choice.\n\n" +
    "With a key, it reverts its last change: restores its previous value and lease, also after a deletion,\n" +
    "or deletes the key if the change created it. The revert is an ordinary write, so a second undo\n" +
    "reverts it. After a compaction, it needs --from, or a context with backups.\n\n" +
    "With --prefix, it reverts the first change under the prefix after --to, or all changes up to\n" +
    "--until. It shows what it would write, and asks. Keys that were changed later are kept. Locks, and\n" +
    "keys whose lease has expired, are skipped. An interrupted run can be repeated.\n\n" +
    "With --prefix and --deleted, it brings back every key that existed at --to and has been deleted\n" +
    "since, up to --until. It changes no key that exists now. With --from, it also works after a\n" +
    "restore or a loss of data; any other undo fails if the cluster does not continue the archive.\n\n" +
    "--match, --exclude and --namespace select among the keys. `history --prefix` finds the revisions.",
  examples: [
    "undo --change 5120-5127",
    "undo --change 5120-5127 --namespace shop --dry-run",
    "undo --change 5120-5127,5131",
    "undo --revisions 5120-5125,5127 --yes",
    "undo /app/config",
    "undo /app/config --rev 4711 --dry-run",
    "undo --prefix /app/ --to 4711 --from /backups",
    "undo --prefix /app/ --to 4711 --deleted",
    "undo --prefix /app/ --to 10m --until latest",
    "undo --prefix /app/ --to 20m --until 15m --exclude '/app/jobs/*'",
    "undo --prefix /registry/ --to 4711 --deleted --namespace shop --from /backups",
  ],
  synopsis: "undo [options] [key]",
  args: { key: { name: "key", description: "key, or prefix with --prefix" } },
  flags: {
    change: listFlag("revert the changes with these IDs, which `etcdx changes` lists", []),
    revisions: listFlag("revert exactly the writes of these revisions, such as 5120-5125,5127", []),
    rev: int64Flag("restore the value of this revision instead of the previous one"),
    ...restoreFlags,
    ...viewFlags,
    prefix: boolFlag("revert changes of all keys with this prefix"),
    to: textFlag(
      "with --prefix, the last good revision or time, such as 4711, 10m or 2027-01-31T23:59",
    ),
    until: textFlag("with --prefix, the last revision or time to revert, or latest"),
    deleted: boolFlag(
      "with --prefix, bring back all keys deleted since --to, and change no others",
    ),
    ...selectionFlags,
    ...savedArchiveFlags,
    "audit-log": auditLogFlag,
    force: forceFlag,
    yes: boolFlag("with --change or --prefix, write without asking"),
  },
  run,
});

async function run(call: Call): Promise<number> {
  const { positional, values } = call;
  const [word] = positional;
  if (values.changed("audit-log") && !values.changed("change"))
    throw badArguments("--audit-log needs --change");
  if (values.changed("change") || values.changed("revisions")) return undoWrites(call);
  if (word === undefined || positional.length > 1) {
    throw badArguments(
      "undo command needs one key as its argument, or --change with an ID that etcdx changes lists",
    );
  }
  if (values.bool("prefix")) {
    const { undoPrefix } = await import("./undo/undo-prefix.ts");
    return undoPrefix(call, word);
  }
  for (const [form, names] of Object.entries(FORM_FLAGS)) {
    const stray = names.find((name) => values.changed(name));
    if (stray !== undefined) throw badArguments(`--${stray} needs ${form}`);
  }
  return undoKey(call, word);
}

async function undoWrites(call: Call): Promise<number> {
  const { positional, values } = call;
  const [word] = positional;
  const form = values.changed("change") ? "change" : "revisions";
  const other = [...FORM_FLAGS["--prefix"], "rev", "revisions"].find(
    (name) => name !== form && values.changed(name),
  );
  if (other !== undefined) throw badArguments(`--${other} cannot be combined with --${form}`);
  if (positional.length !== Number(values.bool("prefix")))
    throw badArguments(`--${form} takes an argument only with --prefix, which then needs one`);
  return (await import("./undo/undo-change.ts")).undoChange(call, word ?? "");
}

async function undoKey(call: Call, word: string): Promise<number> {
  const { values } = call;
  const revision = values.counter("rev");
  if (revision < 0)
    throw badArguments(`--rev ${revision} is negative; \`history\` lists revisions`);
  const key = encodeText(word);
  const isDryRun = values.bool("dry-run");
  const session = await openSession(call);
  const archive = savedArchiveOf(values);
  const records = await Records.open(call, session.format);
  const restored = await withClient(session.options, async (client) => {
    const history = historyOf(call, session, client);
    const now = await history.read(key);
    const wanted = { call, session, key, now: now.kv, revision };
    const found = await lastVersionBefore(history, now, key, revision)
      .catch((error: unknown) => fromArchive(error, wanted, archive !== undefined))
      .catch((error: unknown) => Promise.reject(now.kv ? error : withOtherMeaning(error, word)));
    if (found === undefined && revision !== 0) {
      throw notChanged(
        `the key did not exist at revision ${revision}; \`history\` lists its revisions, and ` +
          "`del` deletes it",
      );
    }
    const { prepareKeyUndo } = await import("../../recovery/revert/index.ts");
    const plan = await prepareKeyUndo(
      { client, patienceMs: durationMs(values, "command-timeout") },
      { ...leaseRules(call), key, now: now.kv, earlier: found },
    );
    if (plan.refusal !== undefined) throw refusalOf(plan.refusal, found);
    call.reporter.refuseUnlessForced(...plan.doubts);
    if (isDryRun && showsDifferences(call))
      records.tell([differenceText(call, { key, before: now.kv?.value, after: found?.value })]);
    const failure = isDryRun ? undefined : await plan.write();
    if (failure !== undefined) throw failureOf(failure, found);
    for (const text of plan.relapses) call.reporter.reportIncomplete(text);
    return found && { ...found, lease: plan.lease };
  });
  records.write(
    () => ({
      key,
      deleted: restored === undefined,
      revision: restored?.modRevision,
      lease: restored?.lease ? leaseHex(restored.lease) : undefined,
      dry_run: isDryRun,
    }),
    () => [sentence(word, restored, isDryRun)],
  );
  records.flush();
  return ExitCode.success;
}

/** @param error why the cluster's history has not given the version */
async function fromArchive(error: unknown, wanted: WantedVersion, hasArchive: boolean) {
  if (!(error instanceof NotInHistory || isRpcError(error, rpcErrors.compacted))) throw error;
  const text = error instanceof NotInHistory ? error.message : rpcErrors.compacted.message;
  if (!hasArchive) throw new CommandFailure(ExitCode.error, `${text}; --from reads an archive`);
  return (await import("./undo/archived-version.ts")).archivedVersion(wanted);
}

/** A word that is no key may be the ID of a change, or an object as kubectl names it. */
function withOtherMeaning(error: unknown, word: string): unknown {
  if (!(error instanceof CommandFailure || error instanceof OperatingError)) return error;
  const hint = /^\d+(-\d+)?$/.test(word)
    ? `To revert the change with that ID: etcdx undo --change ${word}`
    : /^[\w.-]+\/[\w.:-]+$/.test(word) && `To find the changes of an object: etcdx changes ${word}`;
  return hint ? new CommandFailure(ExitCode.error, `${error.message}\n${hint}`) : error;
}

function sentence(key: string, restored: KeyValue | undefined, isDryRun: boolean): string {
  const name = escapeForTerminal(key);
  if (restored === undefined)
    return `${isDryRun ? "Would delete" : "Deleted"} ${name}, which its last change created\n`;
  return `${isDryRun ? "Would restore" : "Restored"} ${name} to revision ${restored.modRevision}\n`;
}

function notChanged(reason: string): CommandFailure {
  return new CommandFailure(ExitCode.error, `not changed: ${reason}`);
}

function failureOf(reason: string, earlier: KeyValue | undefined): CommandFailure {
  return reason === LEASE_EXPIRED
    ? refusalOf(reason, earlier)
    : notChanged("another client changed the key");
}

/** Adds the flag that allows the write, if there is one. */
function refusalOf(reason: string, earlier: KeyValue | undefined): CommandFailure {
  if (reason === LOCK)
    return notChanged(
      "the key ends in its lease's ID, so it is of a lock or an election, which it would " +
        (earlier
          ? "block; --include-locks restores it anyway"
          : "give a second holder; --include-locks deletes it anyway"),
    );
  if (reason !== LEASE_EXPIRED) return notChanged(reason);
  return notChanged(
    `the key had lease ${leaseHex(earlier?.lease ?? 0n)}, which has expired; --drop-expired-leases restores it ` +
      "as a permanent key, which would block a lock or an election",
  );
}
