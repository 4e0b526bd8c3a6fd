// SPDX-License-Identifier: Apache-2.0
//
// The record of `NAME` in a backup directory is the JSON file `.records/NAME.json`.

import { join } from "node:path";
import type { Disk } from "../../base/contracts/disk.ts";
import { makeDurableDirectory } from "../../base/durable-directory.ts";
import { DIRECTORY_MODE } from "../../base/file-modes.ts";
import { readSmallFile, writeSmallFile } from "../../base/small-file.ts";
import type { BackupFile, BackupRecord, RecordedBackup } from "../../core/archive/index.ts";
import { isTimelineId, recordedTimeline } from "../../core/archive/index.ts";
import { BoltReader, type ByteSource } from "../../core/bolt/index.ts";
import { readAppliedEntry, readRevisions, readTrailer } from "../../core/etcd-db/index.ts";
import {
  backupNameWith,
  backupsAmong,
  backupTime,
  isEncrypted,
  positionInName,
} from "./backup-files.ts";

const FORMAT = 1;

export const RECORDS_NAME = ".records";

export function recordsDirectory(directory: string): string {
  return join(directory, RECORDS_NAME);
}

export function recordPath(directory: string, name: string): string {
  return join(recordsDirectory(directory), `${name}.json`);
}

/** The backups in a directory, the newest by name first. */
export function listBackups(disk: Disk, directory: string): BackupFile[] {
  return backupsAmong(disk.list(directory)).map((name) => ({
    name,
    unixMs: backupTime(name) ?? 0,
    record: readRecord(disk, directory, name),
  }));
}

/** Undefined unless there is a valid record, and the file is the one that it describes. */
export function readRecord(disk: Disk, directory: string, name: string): BackupRecord | undefined {
  const record = uncheckedRecord(disk, directory, name);
  if (record === undefined) return undefined;
  try {
    using file = disk.open(join(directory, name), "read");
    if (file.size() !== record.bytes) return undefined;
    // The name of an encrypted backup already identifies its state.
    return isEncrypted(name) || storedHash(file) === record.sha256 ? record : undefined;
  } catch {
    // Without a record a file is never deleted, which is the safe side.
    return undefined;
  }
}

/** The record even if the file no longer matches it; undefined if there is no valid one. */
export function uncheckedRecord(
  disk: Disk,
  directory: string,
  name: string,
): BackupRecord | undefined {
  try {
    return decodeRecord(readSmallFile(disk, recordPath(directory, name)));
  } catch {
    return undefined;
  }
}

/** `writer` keeps the temporary files of members apart in a shared directory. */
export function writeRecord(
  disk: Disk,
  directory: string,
  name: string,
  record: BackupRecord,
  writer: bigint,
): void {
  const ids = { clusterId: record.clusterId.toString(16), memberId: record.memberId.toString(16) };
  const { timeline: history, ...rest } = record;
  const text = `${JSON.stringify({ format: FORMAT, ...rest, history, ...ids })}\n`;
  makeDurableDirectory(disk, recordsDirectory(directory), DIRECTORY_MODE);
  writeSmallFile(disk, recordPath(directory, name), text, `.${writer.toString(16)}.tmp`);
}

function decodeRecord(text: string): BackupRecord | undefined {
  const row = JSON.parse(text);
  if (row.format !== FORMAT || !Number.isSafeInteger(row.revision)) return undefined;
  const clusterId = BigInt(`0x${row.clusterId}`);
  const named = isTimelineId(row.history) ? row.history : undefined;
  const supersededMs = Number.isSafeInteger(row.supersededMs) ? row.supersededMs : 0;
  return {
    clusterId,
    timeline: recordedTimeline(
      clusterId,
      named,
      row.isSuperseded === true ? supersededMs : undefined,
    ),
    memberId: BigInt(`0x${row.memberId}`),
    revision: row.revision,
    bytes: Number(row.bytes),
    sha256: String(row.sha256),
    isUploadPending: row.isUploadPending === true,
    isSuperseded: row.isSuperseded === true,
    ...(Number.isSafeInteger(row.index) && { index: row.index }),
    ...(Number.isSafeInteger(row.term) && { term: row.term }),
    ...(Number.isSafeInteger(row.fingerprint) && { fingerprint: row.fingerprint }),
  };
}

/** The SHA-256 at the end of a snapshot in hex, unverified; empty if it has none. */
export function storedHash(file: ByteSource): string {
  const trailer = readTrailer(file);
  return trailer.kind === "present" ? Buffer.from(trailer.expected).toString("hex") : "";
}

/** Reads only a few pages. Throws if the file is no database. */
export function snapshotRevision(file: ByteSource): number {
  return readRevisions(new BoltReader(file)).current;
}

/** Reads only a few pages. Throws if the file is no database. */
export function databasePosition(reader: BoltReader) {
  return { ...readAppliedEntry(reader), revision: readRevisions(reader).current };
}

/** The name of a backup outside its directory, where no record says its timeline and position. */
export function uploadName(disk: Disk, directory: string, backup: RecordedBackup): string {
  const { name, unixMs, record } = backup;
  const { timeline, term, index, revision } = record;
  if (positionInName(name) !== undefined) return name;
  if (term !== undefined && index !== undefined)
    return backupNameWith({ timeline, term, index, revision }, unixMs);
  using file = disk.open(join(directory, name), "read");
  return backupNameWith({ timeline, ...databasePosition(new BoltReader(file)) }, unixMs);
}
