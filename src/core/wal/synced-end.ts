// SPDX-License-Identifier: Apache-2.0
//
// How far the WAL is known to have been synced. Without it, synced records that the disk has lost
// look like a write that a crash tore. The file is written after each sync and is not synced itself,
// so it may be too old, but never too new. Its first 20 bytes are the segment's sequence number and the
// offset, as little-endian doubles, and their CRC-32C.
//
// A copy of a running member's directory is the exception: `cp` and `tar` may read this file after the
// segments. So 4 more bytes have the CRC-32C of the file's own `fileId`, which shows that it was copied.
// Releases up to 0.11.0 neither write nor read them.

import type { Disk, DiskFile, Receipt } from "../../base/contracts/disk.ts";
import { crc32c } from "../../base/crc32c.ts";
import { FILE_MODE } from "../../base/file-modes.ts";
import { invariant, testInvariants } from "../../base/invariant.ts";
import { FIX_CORRUPTION, WalError } from "./errors.ts";
import { listSegments } from "./segments.ts";

/** etcd and earlier releases accept no other kind of name next to the segments. */
const NAME = "9.tmp";
const OFFSET_AT = 8;
const CRC_AT = 16;
const BYTES = 20;
const FILE_ID_BYTES = 4;

interface WalPosition {
  readonly sequence: number;
  readonly offset: number;
}

export class SyncedEnd {
  readonly #file: DiskFile;
  readonly #bytes = Buffer.alloc(BYTES);

  /** Replaces the recorded position, durably: the new one may be lower. */
  constructor(disk: Disk, directory: string, sequence: number, offset: number) {
    const path = `${directory}/${NAME}`;
    this.#file = disk.open(path, disk.stat(path) ? "write" : "create", FILE_MODE);
    this.#file.write(this.receipt(sequence, offset).bytes, 0);
    this.#file.write(fileIdBytes(disk, path), BYTES);
    this.#file.datasyncNow();
  }

  /** For the commit that ends at this position. The next call overwrites its bytes. */
  receipt(sequence: number, offset: number): Receipt {
    const bytes = this.#bytes;
    if (testInvariants.areChecked) {
      const advance = sequence - bytes.readDoubleLE(0) || offset - bytes.readDoubleLE(OFFSET_AT);
      invariant(advance >= 0, "the synced end never moves back");
    }
    bytes.writeDoubleLE(sequence, 0);
    bytes.writeDoubleLE(offset, OFFSET_AT);
    bytes.writeUInt32LE(crc32c(bytes, 0, 0, CRC_AT), CRC_AT);
    return { file: this.#file, bytes };
  }

  close(): void {
    this.#file.close();
  }
}

function fileIdBytes(disk: Disk, path: string): Buffer {
  const bytes = Buffer.alloc(FILE_ID_BYTES);
  bytes.writeUInt32LE(crc32c(Buffer.from(disk.stat(path)?.fileId ?? "")));
  return bytes;
}

/** Whether the synced end was recorded in another file, so that it may be later than the segments. */
export function isSyncedEndCopied(disk: Disk, directory: string): boolean {
  const path = `${directory}/${NAME}`;
  if ((disk.stat(path)?.size ?? 0) < BYTES + FILE_ID_BYTES) return false;
  const file = disk.open(path, "read");
  try {
    return !fileIdBytes(disk, path).equals(file.read(BYTES, FILE_ID_BYTES));
  } finally {
    file.close();
  }
}

export function removeSyncedEnd(disk: Disk, directory: string): void {
  const path = `${directory}/${NAME}`;
  if (disk.stat(path) === undefined) return;
  disk.removeFile(path);
  disk.syncDirectory(directory);
}

/** The error if a WAL that ends at `offset` of its last segment was synced beyond that. */
export function lostSyncedRecords(
  disk: Disk,
  directory: string,
  offset: number,
): WalError | undefined {
  const synced = readSyncedEnd(disk, directory);
  const last = synced && listSegments(disk, directory).at(-1);
  if (synced === undefined || last === undefined || synced.sequence < last.sequence)
    return undefined;
  if (synced.sequence === last.sequence && synced.offset <= offset) return undefined;
  return lostRecordsError(`${directory}/${last.name}`, offset, synced);
}

export function lostRecordsError(file: string, offset: number, synced: WalPosition): WalError {
  const problem = `the WAL ends here, but it was synced up to offset ${synced.offset} of file number ${synced.sequence}`;
  const fix = `${FIX_CORRUPTION}, or start once with --force-new-cluster to go on without the lost writes`;
  return new WalError("corrupt", { file, offset }, { problem, fix });
}

/** A file that is missing or invalid says nothing: a power failure may leave it so. */
export function readSyncedEnd(disk: Disk, directory: string): WalPosition | undefined {
  const path = `${directory}/${NAME}`;
  if (disk.stat(path) === undefined) return undefined;
  const file = disk.open(path, "read");
  try {
    const bytes = Buffer.from(file.read(0, BYTES));
    if (bytes.length < BYTES || bytes.readUInt32LE(CRC_AT) !== crc32c(bytes, 0, 0, CRC_AT)) {
      return undefined;
    }
    return { sequence: bytes.readDoubleLE(0), offset: bytes.readDoubleLE(OFFSET_AT) };
  } finally {
    file.close();
  }
}
