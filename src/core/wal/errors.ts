// SPDX-License-Identifier: Apache-2.0

export type WalErrorCode =
  /** The directory has no segment that may hold the requested records. */
  | "not-found"
  /** `create` found an existing log. */
  | "exists"
  /** There is a gap in the segments' sequence numbers. */
  | "segments-missing"
  /** The last record of the last segment is incomplete, as a power failure leaves it. */
  | "torn"
  /** Bytes differ from what was written. */
  | "corrupt"
  /** Complete records contradict each other: metadata, indexes or snapshot terms. */
  | "inconsistent"
  /** The snapshot to start from has no record. */
  | "snapshot-not-found"
  /** An earlier write or sync failed, or the WAL is closed: it is unusable now. */
  | "unusable";

export interface WalErrorPosition {
  /** Path of the segment, or of the directory. */
  readonly file: string;
  /** Byte offset of the frame. */
  readonly offset?: number;
  /** Number of the record in its segment, from 1. */
  readonly record?: number;
}

/** An error of the WAL. The message names file, offset, record, what was expected and what to do. */
export class WalError extends Error {
  readonly code: WalErrorCode;
  readonly file: string;
  readonly offset: number | undefined;
  readonly record: number | undefined;
  /** What was expected and found there. */
  readonly problem: string;
  /** What to do about it. */
  readonly fix: string;

  constructor(
    code: WalErrorCode,
    place: WalErrorPosition,
    text: { readonly problem: string; readonly fix: string },
    options?: ErrorOptions,
  ) {
    super(`wal: ${placeText(place)}: ${text.problem}; ${text.fix}`, options);
    this.name = "WalError";
    this.code = code;
    this.file = place.file;
    this.offset = place.offset;
    this.record = place.record;
    this.problem = text.problem;
    this.fix = text.fix;
  }
}

function placeText({ file, offset, record }: WalErrorPosition): string {
  const at = offset === undefined ? "" : ` at offset ${offset}`;
  return `${file}${at}${record === undefined ? "" : ` (record ${record})`}`;
}

/** The remedy for corruption other than a torn tail. */
export const FIX_CORRUPTION =
  "the WAL was changed after it was written: check the disk, then start the member with " +
  "--rejoin, or remove it and add it again with an empty data directory; without other members, " +
  "restore a backup";

/** The remedy after a failed write or sync. */
export const FIX_FAILED =
  "check the disk (space, hardware, mount) and restart the member: it continues from what is " +
  "safely stored";
