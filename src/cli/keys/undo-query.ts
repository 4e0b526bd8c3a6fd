// SPDX-License-Identifier: Apache-2.0

import { withoutCredentials } from "../../base/bucket-url.ts";
import { variableOf } from "../../base/flag-input.ts";
import { prefixRange } from "../../base/key-range.ts";
import { shellWord } from "../../base/shell-word.ts";
import { patternOf } from "../../recovery/undo/key-pattern.ts";
import type { LeaseRules, PeriodUndo } from "../../recovery/undo/undo-request.ts";
import type { Call } from "../command.ts";
import type { Session } from "../connect.ts";
import { badArguments } from "../failures/exit-code.ts";
import { CLIENT_CONFIG } from "../flags/client-config.ts";
import { periodEnd, recoveryTarget } from "../flags/recovery-flags.ts";
import { selectionOf } from "../flags/selection-flags.ts";

/** The flags that select the archive. */
const ARCHIVE_FLAGS = ["from", "timeline", "identity"];
/** The flags that select the cluster. */
const CLUSTER_FLAGS = ["cacert", "cert", "key", "discovery-srv", "discovery-srv-name"];
const SECURITY_FLAGS = ["insecure-transport", "insecure-discovery", "insecure-skip-tls-verify"];

interface Caller {
  readonly call: Call;
  readonly session: Session;
}

/** The command line of `undo --prefix`. */
export function wantedUndo(call: Call, prefix: string): Omit<PeriodUndo, "commands"> {
  const { values } = call;
  const [to, isDeletedOnly] = [values.text("to"), values.bool("deleted")];
  if ((to !== "") === values.changed("rev"))
    throw badArguments("undo --prefix needs one point to return to: --to REVISION or --to TIME");
  const target = recoveryTarget(to || String(values.counter("rev")));
  if (target.kind === "latest") throw badArguments("--to must be a revision or a time");
  const until = periodEnd(values.text("until") || (isDeletedOnly ? "latest" : ""), target, "to");
  return {
    range: prefixRange(prefix),
    target,
    until,
    isDeletedOnly,
    selection: selectionOf(values, prefix),
    ...leaseRules(call),
  };
}

export function leaseRules({ values }: Call): LeaseRules {
  return {
    dropsExpiredLeases: values.bool("drop-expired-leases"),
    includesLocks: values.bool("include-locks"),
  };
}

/** Other commands with the cluster, the archive and the prefix of an undo, ready to run. */
export function periodCommands(
  query: Caller & { readonly prefix: string },
  { flags }: PeriodUndo["selection"],
): PeriodUndo["commands"] {
  const command = (words: string, more: readonly string[]): string =>
    commandFor(query, `ctl ${words}`, more, query.prefix);
  return {
    undoDeleted: (revision) =>
      command(`undo --deleted --prefix --to ${revision}`, [...flags, ...leaseSwitches(query.call)]),
    diffFrom: (revision) => command(`diff --from-rev ${revision}`, []),
    historySince: (revision) => command(`history --prefix --since ${revision}`, flags),
    revertKey: (name, after, until) => revertKeyCommand(query, name, after, until),
  };
}

/** The undo of all writes of one key in a period. The key is a binary string. */
export function revertKeyCommand(
  query: Caller & { readonly prefix: string },
  name: string,
  after: number,
  until: number | "latest",
): string {
  const [words, flags, prefix] = revertKeyWords(name, after, until);
  return commandFor(query, words, [...flags, ...leaseSwitches(query.call)], prefix || query.prefix);
}

/** The command's words, its flags, and its prefix, which is empty unless the key can be typed. */
export function revertKeyWords(name: string, after: number, until: number | "latest") {
  const pattern = patternOf(name);
  const words = `ctl undo --prefix --to ${after} --until ${until}`;
  return [words, [`--match=${pattern}`], pattern === name ? name : ""] as const;
}

export function leaseSwitches({ values }: Call): string[] {
  return ["drop-expired-leases", "include-locks"].flatMap((name) =>
    values.bool(name) ? `--${name}` : [],
  );
}

/** A command of `etcdx` with the cluster and the archive of this one. */
export function commandFor(
  query: Caller,
  words: string,
  more: readonly string[],
  prefix?: string,
): string {
  const { call } = query;
  const { values, environment } = call;
  // A flag that repeats a variable is an error.
  const isFlag = (name: string): boolean =>
    values.changed(name) && !environment[variableOf("ETCDCTL_", name)];
  const isTyped = (name: string): boolean =>
    call.words.some((word) => word === `--${name}` || word.startsWith(`--${name}=`));
  // A context is used whole. Without the file, its settings would mix with the variables.
  const { context } = query.session;
  const file = isTyped(CLIENT_CONFIG) ? `--${CLIENT_CONFIG}=${values.text(CLIENT_CONFIG)}` : "";
  const saved = context === undefined ? file : `--context=${context}`;
  const given = (name: string): boolean => {
    if (ARCHIVE_FLAGS.includes(name) || saved === "") return isFlag(name);
    return isTyped(name) && context === undefined;
  };
  // Without a password, the command asks for it.
  const user = values.text("password") ? values.text("user") : values.text("user").split(":")[0];
  const flags = [
    ...(saved === "" ? [] : [saved]),
    ...[...ARCHIVE_FLAGS, ...CLUSTER_FLAGS]
      .filter(given)
      .map((name) => `--${name}=${values.text(name)}`),
    ...(values.bool("no-backups") && words.includes("undo") ? ["--no-backups"] : []),
    // Users separate changes, so an ID needs the same logs.
    ...(words.includes("--change") ? values.list("audit-log") : []).map(
      (path) => `--audit-log=${path}`,
    ),
    ...SECURITY_FLAGS.filter(given).map((name) => `--${name}=${values.bool(name)}`),
    ...(given("user") ? [`--user=${user}`] : []),
    ...(given("endpoints") ? [`--endpoints=${query.session.options.endpoints.join()}`] : []),
  ].map((flag) => withoutCredentials(flag));
  // A last `--prefix` stays beside the prefix, so that no other flag looks like its value.
  const split = more.at(-1) === "--prefix" ? more.length - 1 : more.length;
  return commandLine(words, [...more.slice(0, split), ...flags, ...more.slice(split)], prefix);
}

export function commandLine(words: string, flags: readonly string[], prefix?: string): string {
  const last = prefix === undefined ? [] : [...(prefix.startsWith("-") ? ["--"] : []), prefix];
  return ["etcdx", words, ...[...flags, ...last].map(shellWord)].join(" ");
}
