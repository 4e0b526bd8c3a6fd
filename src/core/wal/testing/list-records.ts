// SPDX-License-Identifier: Apache-2.0

import type { Disk } from "../../../base/contracts/disk.ts";
import { readSegments } from "../reader.ts";
import { listSegments } from "../segments.ts";

/** A record with its position. */
export interface WalRecord {
  readonly type: number;
  readonly data: Uint8Array;
  readonly file: string;
  /** Offset of the record's frame in the file. */
  readonly offset: number;
}

/** Every record of every segment, in order. Stops with a `WalError` at corruption. */
export function listRecords(disk: Disk, directory: string): WalRecord[] {
  const records: WalRecord[] = [];
  readSegments(disk, directory, listSegments(disk, directory), (record, file) => {
    const { type, offset, bytes, start, end } = record;
    records.push({ type, data: bytes.subarray(start, end), file, offset });
  });
  return records;
}
