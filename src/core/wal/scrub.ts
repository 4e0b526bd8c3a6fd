// SPDX-License-Identifier: Apache-2.0

import type { Disk } from "../../base/contracts/disk.ts";
import { SegmentDecoder } from "./decoder.ts";
import { listSegments } from "./segments.ts";
import { lostRecordsError, readSyncedEnd } from "./synced-end.ts";

const STEP_BYTES = 1 << 20;

/**
 * Verifies a WAL that is being written, from the segment `firstSequence` up to its recorded synced
 * end. Yields after each megabyte. Throws a `WalError` at corruption.
 */
export function* scrubWal(disk: Disk, directory: string, firstSequence: number): Generator<void> {
  const synced = readSyncedEnd(disk, directory);
  if (synced === undefined) return;
  let crc = 0;
  for (const { sequence, name } of listSegments(disk, directory)) {
    if (sequence < firstSequence || sequence > synced.sequence) continue;
    const file = disk.open(`${directory}/${name}`, "read");
    try {
      const decoder = new SegmentDecoder(file, { crc, isLast: false });
      const isLast = sequence === synced.sequence;
      const end = isLast ? synced.offset : Number.POSITIVE_INFINITY;
      for (let stepStart = 0; decoder.offset < end && decoder.next() !== undefined;) {
        if (decoder.offset - stepStart < STEP_BYTES) continue;
        stepStart = decoder.offset;
        yield;
      }
      if (isLast && decoder.offset < end) throw lostRecordsError(file.path, decoder.offset, synced);
      crc = decoder.crc;
    } finally {
      file.close();
    }
  }
}
