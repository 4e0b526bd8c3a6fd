// SPDX-License-Identifier: Apache-2.0

import { type FlagRow, row } from "./flag-row.ts";

const own = { isOwn: true };

export const auditFlags: readonly FlagRow[] = [
  row(
    "audit-log",
    "string",
    "",
    "logging",
    "File for the audit log of this member's requests.",
    own,
  ),
  row(
    "audit-log-read-prefixes",
    "strings",
    "",
    "logging",
    "Comma-separated key prefixes whose reads and watches are audited too; * = all keys.",
    own,
  ),
  row(
    "audit-log-on-failure",
    "string",
    "drop",
    "logging",
    "While the audit log cannot be written: drop (records, once the buffer is full) or reject (requests).",
    own,
  ),
  row(
    "audit-log-max-size",
    "string",
    "100MiB",
    "logging",
    "Size at which the audit log is rotated.",
    own,
  ),
  row(
    "audit-log-max-files",
    "uint",
    "10",
    "logging",
    "Number of rotated audit logs to keep; 0 = no limit.",
    own,
  ),
];
