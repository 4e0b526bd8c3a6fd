// SPDX-License-Identifier: Apache-2.0

import { binaryString, bytesOf } from "../../../base/binary-string.ts";
import { encodeText } from "../../../base/byte-text.ts";
import { counted } from "../../../base/counted.ts";
import type { KeyRange } from "../../../base/key-range.ts";
import { OperatingError } from "../../../base/operating-error.ts";
import { printable } from "../../../base/terminal-text.ts";
import type { Call } from "../../../cli/command.ts";
import { openSession, type Session } from "../../../cli/connect.ts";
import { badArguments, ExitCode } from "../../../cli/failures/exit-code.ts";
import { periodEnd, periodStart } from "../../../cli/flags/recovery-flags.ts";
import { auditIndex } from "../../../cli/keys/audit-logs.ts";
import { alignedRows, CHANGE_TITLES, cellsOf, timeText } from "../../../cli/keys/change-rows.ts";
import { archivedWrites, readableRange, withWrites } from "../../../cli/keys/open-writes.ts";
import { Records } from "../../../cli/keys/records.ts";
import { commandFor } from "../../../cli/keys/undo-query.ts";
import { differenceText } from "../../../cli/values/difference-text.ts";
import { objectName } from "../../../kubernetes/kinds.ts";
import { type Change, parseChangeId, verbOf } from "../../../recovery/changes/change.ts";
import { type ChangeFilter, isSelected } from "../../../recovery/changes/filter.ts";
import { findChanges } from "../../../recovery/changes/find-change.ts";
import { type ChangeList, listChanges } from "../../../recovery/changes/list-changes.ts";
import { type WriteSources, writesIn } from "../../../recovery/changes/read-writes.ts";
import { whatOf, whereOf } from "../../../recovery/changes/summary.ts";

const FILTERS = ["since", "until", "namespace", "kind", "by", "all", "limit"];
/** The rows of a window that the titles, the notes below the list and the prompt need. */
const OTHER_ROWS = 8;

/** `changes`: the changes of a period, newest first, or the objects and differences of one. */
export async function showChanges(call: Call): Promise<number> {
  const { values, positional } = call;
  const [word, stray] = positional;
  const id = word === undefined ? undefined : parseChangeId(word);
  if (stray !== undefined || word === "")
    throw badArguments(
      "changes takes one ID such as 5120-5127, one object such as deployment/web, or one key",
    );
  if (id === undefined && values.bool("before"))
    throw badArguments("--before needs the ID of a change, such as 5120-5127");
  const filter = FILTERS.find((name) => id !== undefined && values.changed(name));
  if (filter !== undefined) throw badArguments(`--${filter} cannot be combined with an ID`);
  const session = await openSession(call, {
    ignoresCurrentContext: values.bool("archive-only") && values.changed("from"),
  });
  const records = await Records.open(call, session.format);
  const show = async (given: WriteSources): Promise<void> => {
    const since = periodStart(values.text("since"));
    const audit = await auditIndex(
      call,
      id === undefined && since.kind === "time" ? since.unixMs : 0,
    );
    const sources = { ...given, audit, usesDigests: true };
    // A user who may read only some keys can still ask for one of them.
    const key = id === undefined && word?.startsWith("/") ? word : "";
    const range = await readableRange(sources, values.text("prefix") || key);
    if (id === undefined) return showList(call, session, records, sources, range);
    const [change] = (await findChanges(writesIn(sources, range), [id])).named;
    if (values.bool("before"))
      (await import("./print-before.ts")).printBefore(call, session, change);
    else showOne(call, session, records, change);
  };
  try {
    await (values.bool("archive-only")
      ? show(await archivedWrites(call))
      : withWrites(call, session, show));
  } finally {
    records.flush();
  }
  return ExitCode.success;
}

async function showList(
  call: Call,
  session: Session,
  records: Records,
  sources: WriteSources,
  range: KeyRange,
) {
  const { values, reporter } = call;
  const since = periodStart(values.text("since"));
  if (since.kind === "revision") await requireReached(sources, range, since.revision);
  const until = periodEnd(values.text("until"), since, "since") ?? { kind: "latest" };
  const filter = filterOf(call);
  const list = await listChanges(writesIn(sources, range), {
    since,
    until,
    listsAll: values.bool("all"),
    listsPrograms: filter.authors.length > 0 || filter.subject !== "",
    isWanted: (change) => isSelected(change, filter),
  });
  printList(call, session, records, list);
  if (list.beginsAfter === undefined) return;
  const begin = `the history begins after revision ${list.beginsAfter}; ${sources.listed ? "--no-backups reads only the cluster, which may have more" : "--from reads an archive"}`;
  if (values.changed("since")) reporter.reportIncomplete(begin);
  else records.tell([`Earlier changes are unknown: ${begin}.\n`]);
}

/** An earlier timeline can have higher revisions than the cluster. */
async function requireReached({ listed, cluster }: WriteSources, { key }: KeyRange, since: number) {
  const archived = listed?.all.highestRevision ?? 0;
  if (since <= archived) return;
  if (cluster === undefined)
    throw new OperatingError(
      `--since ${since} is after the archive's last revision, ${archived}; omit --archive-only to read the cluster`,
    );
  await cluster.history.requireReached(key, since);
}

function filterOf({ values, positional: [subject = ""] }: Call): ChangeFilter {
  const binary = (text: string): string => binaryString(encodeText(text));
  return {
    subject: binary(subject),
    kinds: values.list("kind"),
    namespaces: values.list("namespace"),
    authors: values.list("by"),
    prefix: binary(values.text("prefix")),
  };
}

/** On a terminal, the newest rows stay in view: the list is as long as the window, or ends with them. */
function printList(call: Call, session: Session, records: Records, list: ChangeList): void {
  const { values, terminal, positional } = call;
  const size = records.isText ? terminal.outSize?.() : undefined;
  const fitting = Math.max((size?.rows ?? Infinity) - OTHER_ROWS, 1);
  const limit = values.counter("limit") || Infinity;
  const lines = list.lines.slice(0, values.changed("limit") ? limit : Math.min(limit, fitting));
  if (lines.length > fitting) lines.reverse();
  const rows = lines.map((line) =>
    "text" in line ? ["--", timeText(line.unixMs, true), line.text] : cellsOf(line),
  );
  const [titles = "", ...texts] = alignedRows([CHANGE_TITLES, ...rows], size?.columns);
  const none = `No changes${positional.map((word) => ` of ${printable(word)}`).join("")}.
`;
  records.tell([lines.length > 0 ? titles : none]);
  for (const [at, line] of lines.entries())
    records.write(
      () => ("text" in line ? { break: line.text, time: isoTime(line.unixMs) } : membersOf(line)),
      () => [texts[at] ?? ""],
    );
  records.tell([hiddenText(list, list.lines.length - lines.length)]);
  if (lines.length > 0)
    records.tell([
      `To revert: ${undoCommand(call, session, "CHANGE")}
`,
    ]);
}

function hiddenText({ routine, programs, dropped }: ChangeList, older: number): string {
  const parts = [
    older + dropped > 0 && `${counted(older + dropped, "older change")} (--limit)`,
    ...[...programs].map(([author, count]) =>
      author === ""
        ? `${counted(count, "earlier change")} of keys that are written often (--all)`
        : `${counted(count, "change")} by ${printable(author)} (--by)`,
    ),
    routine > 0 && `${counted(routine, "routine write")} (--all)`,
  ].filter((part) => part !== false);
  return parts.length === 0 ? "" : `Not shown: ${parts.join(", ")}.\n`;
}

function showOne(call: Call, session: Session, records: Records, change: Change): void {
  records.tell([`${cellsOf(change).join("  ")}\n\n`]);
  for (const [name, effect] of [...change.effects].sort(([a], [b]) => (a < b ? -1 : 1))) {
    const [key, action, { isCascade, fields, before, after }] = [
      bytesOf(name),
      verbOf(effect),
      effect,
    ];
    if (action === undefined) continue;
    records.write(
      () => ({ change: change.id, key, action, by_controller: isCascade, fields }),
      () => [
        action.padEnd(9),
        bytesOf(effect.kind === "" ? name : objectName(name, effect)),
        isCascade ? " (by a controller)\n" : "\n",
        isCascade ? "" : differenceText(call, { key, before: before?.value, after: after?.value }),
      ],
    );
  }
  records.tell([`\nTo revert: ${undoCommand(call, session, change.id)}\n`]);
}

function undoCommand(call: Call, session: Session, id: string): string {
  const prefix = call.values.text("prefix");
  return commandFor(
    { call, session },
    `undo --change ${id}`,
    prefix === "" ? [] : ["--prefix"],
    prefix || undefined,
  );
}

function membersOf(change: Change) {
  const { id, first, last, unixMs, isTimeExact, tool, requester, isFullyNamed, effects } = change;
  return {
    change: id,
    time: isoTime(unixMs),
    time_is_estimated: unixMs > 0 && !isTimeExact ? true : undefined,
    by: tool || undefined,
    user: requester?.user,
    user_is_partial: requester && !isFullyNamed ? true : undefined,
    where: whereOf(change),
    what: whatOf(change),
    first_revision: first,
    last_revision: last,
    keys: effects.size,
  };
}

const isoTime = (unixMs: number) => (unixMs === 0 ? undefined : new Date(unixMs).toISOString());
