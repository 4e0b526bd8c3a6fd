// SPDX-License-Identifier: Apache-2.0

import { META_KEYS } from "../../api/storage-schema.ts";
import type { Disk, DiskFile } from "../../base/contracts/disk.ts";
import { DIRECTORY_MODE, FILE_MODE } from "../../base/file-modes.ts";
import { LmdbFile, lmdbFormat, PageSnapshotIntake } from "../../core/backend/index.ts";
import { createSha256 } from "../../platform/sha256.ts";
import { writeArriving } from "./write-arriving.ts";

/**
 * Makes a store in a new directory from the arriving page snapshot of another member's store, durable when
 * this resolves. Returns the size of the page snapshot. Rejects if it was corrupted in transit, or does not
 * end at entry `index`.
 */
export async function takePageSnapshot(
  disk: Disk,
  directory: string,
  pageSnapshot: AsyncIterable<Uint8Array>,
  index: number,
): Promise<number> {
  disk.makeDirectory(directory, DIRECTORY_MODE);
  const file = disk.open(`${directory}/${lmdbFormat.DATA_FILE}`, "create", FILE_MODE);
  try {
    const intake = new PageSnapshotIntake(file, createSha256);
    const size = await writeArriving(file, pageSnapshot, (bytes) => intake.take(bytes));
    intake.finish();
    check(file, index);
    await writeChecksums(disk, directory, intake.checksumFile());
    await file.datasync();
    disk.syncDirectory(directory);
    return size;
  } finally {
    file.close();
  }
}

async function writeChecksums(disk: Disk, directory: string, bytes: Uint8Array): Promise<void> {
  const file = disk.open(`${directory}/${lmdbFormat.CHECKSUM_FILE}`, "create", FILE_MODE);
  try {
    file.write(bytes, 0);
    await file.datasync();
  } finally {
    file.close();
  }
}

function check(file: DiskFile, index: number): void {
  const store = new LmdbFile(file);
  store.checkBranches();
  const value = store.get("meta", META_KEYS.consistentIndex);
  const found = value === undefined ? 0 : Buffer.from(value).readBigUInt64BE();
  if (found === BigInt(index)) return;
  throw new Error(`the store ends at entry ${found}, its snapshot is of entry ${index}`);
}
