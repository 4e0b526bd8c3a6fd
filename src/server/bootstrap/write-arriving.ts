// SPDX-License-Identifier: Apache-2.0

import { type DiskFile, UNSYNCED_BYTES_MAX } from "../../base/contracts/disk.ts";

/**
 * Passes arriving bytes to `write`, which writes them into the file, and syncs the file in the
 * background meanwhile. Returns their number. The last bytes are not synced.
 */
export async function writeArriving(
  file: Pick<DiskFile, "datasync">,
  arriving: AsyncIterable<Uint8Array>,
  write: (bytes: Uint8Array, position: number) => void | Promise<void>,
): Promise<number> {
  let size = 0;
  let syncedSize = 0;
  let synced: Promise<void> | undefined;
  for await (const bytes of arriving) {
    await write(bytes, size);
    size += bytes.length;
    if (size - syncedSize < UNSYNCED_BYTES_MAX) continue;
    // No more than this is written ahead of the disk.
    await synced;
    synced = file.datasync();
    synced.catch(() => {});
    syncedSize = size;
  }
  await synced;
  return size;
}
