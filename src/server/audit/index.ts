// SPDX-License-Identifier: Apache-2.0

/**
 * The audit log: `Auditor` turns calls into records, `AuditLog` buffers them, and `AuditFile` writes
 * and rotates. ADR 40 has the invariants; `core/audit` has the format.
 */

export { AuditFile } from "./audit-file.ts";
export { AuditLog } from "./audit-log.ts";
export { Auditor } from "./auditor.ts";
