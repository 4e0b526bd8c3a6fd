// SPDX-License-Identifier: Apache-2.0

/**
 * The format of the audit log, for the member that writes it and the command that searches it.
 * ADR 40 has the invariants.
 */

export { lastNumberName, rotatedName, rotatedNumber, rotatedNumbers } from "./file-names.ts";
export {
  type AuditRecord,
  escapeInvisible,
  idField,
  type Keys,
  keyFields,
  OPERATIONS,
  type Operation,
  overlap,
  parseRecord,
  RESULTS,
  type Result,
  span,
  textField,
} from "./record.ts";
