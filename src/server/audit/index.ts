// SPDX-License-Identifier: Apache-2.0

/**
 * The audit log: `Auditor` turns calls into records, `AuditLog` buffers them, and `AuditFile` writes
 * and rotates in a child process. ADR 40 has the invariants; `core/audit` has the format.
 */

export { AuditLog } from "./audit-log.ts";
export { type AuditWriter, openAuditWriter } from "./audit-writer.ts";
export { Auditor } from "./auditor.ts";
