// SPDX-License-Identifier: Apache-2.0

import { encodeText } from "../../../base/byte-text.ts";
import { prefixRange } from "../../../base/key-range.ts";
import { type Call, command } from "../../../cli/command.ts";
import { badArguments, CommandFailure, ExitCode } from "../../../cli/failures/exit-code.ts";
import { int64Flag, listFlag, textFlag } from "../../../cli/flags/flag.ts";
import { endInTime, pointInTime } from "../../../cli/flags/point-in-time.ts";
import { structuredFormat } from "../../../cli/util/findings.ts";
import {
  AuditFileError,
  type AuditFilter,
  auditJson,
  auditText,
  OPERATIONS,
  RESULTS,
  searchAudit,
} from "../../../offline/audit/search.ts";

/** Output is buffered up to about this size. */
const OUTPUT_BYTES = 64 * 1024;

export const auditSearch = command({
  words: ["audit", "search"],
  isOwn: true,
  summary: "Finds the requests that touched a key, or that a user made",
  description: `Finds records in the files that --audit-log wrote, and prints them in order of time.

Name the file of every member; its rotated files are read too, also if they are compressed with
gzip. If several filters are set, a record must match all of them.`,
  examples: [
    "audit search m1/audit.log m2/audit.log m3/audit.log --key /app/config --op delete",
    "audit search audit.log --user alice --result denied --since 1h -w json",
  ],
  synopsis: "search <file>...",
  args: { file: { name: "file", required: true, description: "a member's --audit-log" } },
  flags: {
    key: textFlag("show records of this key, and of ranges that contain it"),
    prefix: textFlag("show records of keys with this prefix, and of ranges that contain one", {
      mayBeEmpty: true,
    }),
    user: textFlag("show records of this user; without authentication, of this certificate name", {
      mayBeEmpty: true,
    }),
    address: textFlag("show records of this client address, with or without a port"),
    op: listFlag("show these operations or groups, comma-separated, such as put,delete,user", []),
    result: listFlag("show these results, comma-separated: ok, denied, failed or unknown", []),
    rev: int64Flag("show records with this revision"),
    since: textFlag("show records from this time on, such as 2027-01-31T23:59, 10m or 30d"),
    until: textFlag("show records up to this time, or to the end of this day"),
  },
  run,
});

async function run(call: Call): Promise<number> {
  const { positional, terminal, reporter } = call;
  if (positional.length === 0) throw badArguments("audit search requires at least one file");
  const format = await structuredFormat(call, "list");
  let lines = "";
  let isFound = false;
  try {
    for await (const record of searchAudit(positional, filterOf(call), reporter)) {
      isFound = true;
      lines += `${format ? format(auditJson(record)) : auditText(record)}\n`;
      if (lines.length < OUTPUT_BYTES) continue;
      terminal.out(lines);
      lines = "";
    }
  } catch (error) {
    throw error instanceof AuditFileError
      ? new CommandFailure(ExitCode.error, error.message)
      : error;
  } finally {
    terminal.out(lines);
  }
  if (format && reporter.lacks.length > 0)
    terminal.out(`${format(JSON.stringify({ incomplete: reporter.lacks }))}\n`);
  if (!isFound) terminal.error("No record matches. Each member records only its own requests.\n");
  return ExitCode.success;
}

function filterOf({ values }: Call): AuditFilter {
  const given = <T>(name: string, read: (text: string) => T): T | undefined =>
    values.changed(name) ? read(values.text(name)) : undefined;
  const words = (name: string, known: readonly string[]): readonly string[] | undefined => {
    if (!values.changed(name)) return undefined;
    const isKnown = (word: string) => known.some((each) => `${each}.`.startsWith(`${word}.`));
    const unknown = values.list(name).find((word) => !isKnown(word));
    if (unknown === undefined) return values.list(name);
    throw badArguments(`unknown --${name} "${unknown}"; use ${known.join(", ")}`);
  };
  if (values.changed("key") && values.changed("prefix")) {
    throw badArguments("--key and --prefix cannot be used together");
  }
  const sinceMs = given("since", (text) => pointInTime("since", text));
  const untilMs = given("until", (text) => endInTime("until", text));
  if (sinceMs !== undefined && untilMs !== undefined && sinceMs > untilMs) {
    throw badArguments("--since is later than --until");
  }
  return {
    keys: given("key", (text) => ({ key: encodeText(text) })) ?? given("prefix", prefixRange),
    user: given("user", String),
    address: given("address", String),
    ops: words("op", OPERATIONS),
    results: words("result", RESULTS),
    revision: values.changed("rev") ? values.counter("rev") : undefined,
    sinceMs,
    untilMs,
  };
}
