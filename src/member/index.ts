// SPDX-License-Identifier: Apache-2.0
//
// The fixed properties of a member: its identity, its paths, and the first log of its cluster. The
// server uses them to found members, the offline program to restore them.

export {
  archiveDirectory,
  archiveSegmentName,
  listArchive,
  type SegmentFile,
} from "./archive-files.ts";
export {
  backupName,
  backupsAmong,
  backupTime,
  ENCRYPTED_SUFFIX,
  encryptedBackupName,
  isEncrypted,
  positionInName,
} from "./backup-files.ts";
export {
  listBackups,
  readRecord,
  recordPath,
  recordsDirectory,
  snapshotRevision,
  storedHash,
  writeRecord,
} from "./backup-records.ts";
export { type DataPaths, dataPaths } from "./data-paths.ts";
export {
  bootstrapCluster,
  decodeMetadata,
  encodeMetadata,
  type Founding,
  type Identity,
  type InitialMember,
} from "./identity.ts";
export { positionInLog } from "./log-position.ts";
