// SPDX-License-Identifier: Apache-2.0
//
// The names and records of the files in a backup directory, its archive and a bucket. The server and
// `etcdx backup` write them, and the offline program reads them.

export {
  ARCHIVE_NAME,
  archiveDirectory,
  archiveSegmentName,
  listArchive,
  type SegmentFile,
  segmentAt,
  segmentNamesFrom,
  snapshotMarkerDirectory,
} from "./archive-files.ts";
export { type BackupConfig, keptOnVolume } from "./backup-config.ts";
export {
  backupName,
  backupNameWith,
  backupsAmong,
  backupTime,
  ENCRYPTED_SUFFIX,
  isEncrypted,
  isEncryptedFile,
  objectRecordIn,
  objectRecordName,
  positionInName,
} from "./backup-files.ts";
export {
  databasePosition,
  listBackups,
  RECORDS_NAME,
  readRecord,
  recordPath,
  recordsDirectory,
  snapshotRevision,
  storedHash,
  uncheckedRecord,
  uploadName,
  writeRecord,
} from "./backup-records.ts";
export {
  type ChangeDigest,
  decodeChangeDigest,
  encodeNote,
  type Note,
  withChangeDigest,
} from "./change-digest.ts";
export { compressionOf } from "./compression.ts";
export {
  contradictedError,
  contradictedText,
  contradictionIn,
  contradictionName,
  markCovering,
} from "./contradictions.ts";
