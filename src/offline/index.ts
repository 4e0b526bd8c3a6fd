// SPDX-License-Identifier: Apache-2.0
//
// Work on files without a server. Read-only operations never write; errors are `OperatingError`s
// whose text is printed unchanged.

export { checkDirectory, type DirectoryCheck } from "./check/check-directory.ts";
export {
  type BucketsFile,
  eachRow,
  findBuckets,
  findOwnStore,
  listBuckets,
  scanRows,
  wholeHash,
} from "./database/bucket-rows.ts";
export { databaseHashKv, snapshotStatus } from "./database/database-answers.ts";
export type { OpenDatabase } from "./database/database-file.ts";
export { type SnapshotKeys, withSnapshotKeys } from "./database/snapshot-keys.ts";
export { Findings, findingPosition } from "./finding.ts";
export { dumpWal, type WalDumpOutput } from "./wal/dump.ts";
export type { WalFilter } from "./wal/filter.ts";
export { RECORD_KINDS, recordJson, recordText } from "./wal/record.ts";
export { repairWal, type WalRepairOutcome } from "./wal/repair.ts";
export { REQUEST_KINDS } from "./wal/request.ts";
export type { WalSurvey } from "./wal/survey.ts";
export { verifyWal, type WalLocation } from "./wal/verify.ts";
