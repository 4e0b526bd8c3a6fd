// SPDX-License-Identifier: Apache-2.0

import type { Disk } from "../../base/contracts/disk.ts";
import { type RecordCursor, SegmentDecoder } from "./decoder.ts";
import { WalError } from "./errors.ts";

const WINDOW_BYTES = 1 << 20;

/** The outcome of reading one segment. */
export interface SegmentVisit {
  /** Number of complete records. */
  readonly records: number;
  /** End of the last complete record. */
  readonly offset: number;
  /** The chained checksum there, with which the next segment has to begin. */
  readonly crc: number;
  readonly sizeBytes: number;
  /** The error that stopped the reading, if any; its offset is the start of the next record. */
  readonly corruption: WalError | undefined;
  /** The first byte after the end that is not zero, if any. */
  readonly strayOffset: number | undefined;
}

/**
 * Passes on the records of one segment with their numbers, from 1, for tools: corruption is returned,
 * not thrown, and only one record is in memory. Bytes are only valid during the call. `crc` is the
 * checksum at the end of the previous segment, 0 to use the one at the start of this segment.
 */
export function visitSegment(
  disk: Disk,
  path: string,
  options: { readonly crc: number; readonly isLast: boolean },
  take: (record: RecordCursor, number: number) => void,
): SegmentVisit {
  using file = disk.open(path, "read");
  const decoder = new SegmentDecoder(file, options);
  let records = 0;
  let corruption: WalError | undefined;
  for (;;) {
    const record = nextOrCorruption(decoder);
    if (record instanceof WalError) corruption = record;
    if (record === undefined || record instanceof WalError) break;
    take(record, ++records);
  }
  const { crc, offset } = decoder;
  const sizeBytes = file.size();
  const strayOffset =
    corruption === undefined
      ? findNonZero((at) => file.read(at, WINDOW_BYTES), offset, sizeBytes)
      : undefined;
  return { records, offset, crc, sizeBytes, corruption, strayOffset };
}

function nextOrCorruption(decoder: SegmentDecoder): RecordCursor | WalError | undefined {
  try {
    return decoder.next();
  } catch (error) {
    if (error instanceof WalError) return error;
    throw error;
  }
}

const ZEROS = Buffer.alloc(WINDOW_BYTES);

function findNonZero(
  read: (at: number) => Uint8Array,
  from: number,
  end: number,
): number | undefined {
  for (let at = from; at < end;) {
    const bytes = read(at);
    // The file has shrunk meanwhile: there is nothing more to read.
    if (bytes.length === 0) return undefined;
    if (Buffer.compare(bytes, ZEROS.subarray(0, bytes.length)) !== 0) {
      return at + bytes.findIndex((byte) => byte !== 0);
    }
    at += bytes.length;
  }
  return undefined;
}
