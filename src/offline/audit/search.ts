// SPDX-License-Identifier: Apache-2.0

import { decodeBytes } from "../../base/byte-text.ts";
import type { Reporter } from "../../base/contracts/reporter.ts";
import { goQuote, goQuoteBytes } from "../../base/go-quote.ts";
import { escapeForTerminal } from "../../base/terminal-text.ts";
import { type AuditRecord, escapeInvisible, type Keys, overlap } from "../../core/audit/index.ts";
import { readRecords } from "./read-records.ts";

export { OPERATIONS, RESULTS } from "../../core/audit/index.ts";
export { AuditFileError } from "./lines.ts";

/** A record must match all that is defined. */
export interface AuditFilter {
  readonly keys?: Keys | undefined;
  readonly user?: string | undefined;
  /** With or without a port. */
  readonly address?: string | undefined;
  /** Operations, or their groups such as `user`. */
  readonly ops?: readonly string[] | undefined;
  readonly results?: readonly string[] | undefined;
  readonly revision?: number | undefined;
  readonly sinceMs?: number | undefined;
  readonly untilMs?: number | undefined;
}

function isMatch({ unixMs, op, keys, fields }: AuditRecord, filter: AuditFilter): boolean {
  const { user, address, ops, results, revision, sinceMs = unixMs, untilMs = unixMs } = filter;
  const from = String(fields["address"]);
  return (
    sinceMs <= unixMs &&
    unixMs <= untilMs &&
    // A snapshot reads every key.
    (filter.keys === undefined || (keys ? overlap(keys, filter.keys) : op === "snapshot")) &&
    (user === undefined || user === (fields["user"] ?? fields["certificate"] ?? "")) &&
    (address === undefined ||
      from === address ||
      [address, `[${address}]`].includes(from.replace(/:\d+$/, ""))) &&
    (ops === undefined || ops.some((each) => op === each || op.startsWith(`${each}.`))) &&
    (results === undefined || results.includes(String(fields["result"]))) &&
    (revision === undefined || revision === fields["revision"])
  );
}

/** Finds records, and reports the gaps in the searched time, where a match may be missing. */
export function searchAudit(
  paths: readonly string[],
  filter: AuditFilter,
  reporter: Pick<Reporter, "note" | "reportIncomplete">,
): AsyncGenerator<AuditRecord> {
  const reportLack = (text: string): void => reporter.reportIncomplete(text);
  /** The time of each member's last record, unless that was its stop. */
  const running = new Map<unknown, number>();
  const unread = new Set<unknown>();
  /** A gap without an end lasts until now. */
  const gap = (member: unknown, what: string, fromMs: number, toMs?: number): void => {
    if ((toMs ?? Infinity) < (filter.sinceMs ?? 0) || fromMs > (filter.untilMs ?? fromMs)) return;
    const from = new Date(fromMs).toISOString();
    const when =
      toMs === undefined ? `after ${from}` : `between ${from} and ${new Date(toMs).toISOString()}`;
    reportLack(escapeForTerminal(`member ${member} ${what} ${when}`));
  };
  const matches = (record: AuditRecord): boolean => {
    const { member, dropped } = record.fields;
    const lastMs = running.get(member);
    if (record.op === "audit.dropped") {
      gap(member, `dropped ${dropped} records`, lastMs ?? record.unixMs, record.unixMs);
    } else if (record.op === "audit.start" && lastMs !== undefined && lastMs <= record.unixMs) {
      gap(member, "did not close its log: records may be missing", lastMs, record.unixMs);
    }
    if (record.op === "audit.start" && missesReads(record, filter) && !unread.has(member)) {
      unread.add(member);
      const since = new Date(record.unixMs).toISOString();
      reportLack(
        escapeForTerminal(
          `member ${member} did not record all such reads after its start at ${since}; see --audit-log-read-prefixes`,
        ),
      );
    }
    if (record.op === "audit.stop") running.delete(member);
    else running.set(member, record.unixMs);
    return isMatch(record, filter);
  };
  const begins = (path: string, { unixMs }: AuditRecord, isWhole: boolean): void => {
    if ((filter.sinceMs ?? (isWhole ? unixMs : 0)) >= unixMs) return;
    const why = isWhole ? "" : ": earlier files were deleted, or are not next to it";
    const text = `the records of ${path} begin only at ${new Date(unixMs).toISOString()}${why}`;
    // Without a start, the search is for whatever has been kept.
    if (filter.sinceMs === undefined) reporter.note(text);
    else reporter.reportIncomplete(text);
  };
  const lacks = (what: string, { fields, unixMs }: AuditRecord, after?: AuditRecord): void =>
    gap(fields["member"], `lacks the ${what}, with the records`, unixMs, after?.unixMs);
  return readRecords(paths, { matches, reportLack, begins, lacks });
}

/** Whether the search is for reads that a member was not configured to record. */
function missesReads(
  { unixMs, fields }: AuditRecord,
  { ops, keys, untilMs }: AuditFilter,
): boolean {
  const prefixes = fields["read_prefixes"];
  const isForReads = ops?.some((op) => op === "get" || op === "watch") === true;
  if (!isForReads || !Array.isArray(prefixes) || unixMs > (untilMs ?? unixMs)) return false;
  const key = decodeBytes(keys?.key ?? new Uint8Array());
  return !prefixes.some((prefix) => key.startsWith(String(prefix)));
}

const BARE = /^[!#-[\]-~]+$/;
const word = (text: string): string => (BARE.test(text) ? text : goQuote(text));
const keyWord = (key: Uint8Array): string =>
  BARE.test(decodeBytes(key)) ? decodeBytes(key) : goQuoteBytes(key);

/** Time, operation and keys, then the other fields. */
export function auditText({ unixMs, op, keys, fields }: AuditRecord): string {
  const words = [new Date(unixMs).toISOString(), word(op)];
  if (keys !== undefined) words.push(`key=${keyWord(keys.key)}`);
  if (keys?.rangeEnd?.length) words.push(`range_end=${keyWord(keys.rangeEnd)}`);
  for (const [name, value] of Object.entries(fields)) {
    if (/^(time|op|member|(key|range_end)(_base64)?)$/.test(name)) continue;
    words.push(
      `${word(name)}=${word(typeof value === "object" ? JSON.stringify(value) : String(value))}`,
    );
  }
  return [...words, `member=${word(String(fields["member"]))}`].join(" ");
}

export function auditJson({ fields }: AuditRecord): string {
  return escapeInvisible(JSON.stringify(fields));
}
