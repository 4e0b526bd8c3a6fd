// SPDX-License-Identifier: Apache-2.0

import type { Disk, DiskFile } from "../../base/contracts/disk.ts";
import { makeDurableDirectory } from "../../base/durable-directory.ts";
import { DIRECTORY_MODE, FILE_MODE } from "../../base/file-modes.ts";
import { EMPTY_HARD_STATE, type Entry, type HardState, isEmptyHardState } from "../raft/index.ts";
import { RecordEncoder } from "./encoder.ts";
import { WalError } from "./errors.ts";
import { SEGMENT_BYTES, type SegmentName, segmentName } from "./format.ts";
import { listSegments } from "./segments.ts";

export interface WalOptions {
  /** Size at which a segment is cut, in bytes. */
  readonly segmentBytes?: number;
  /** Whether `commit` records how far the WAL is synced, see synced-end.ts. */
  readonly recordsSyncedEnd?: boolean;
  /** Whether the last segment is locked, without which etcd does not start on the WAL. */
  readonly locksSegments?: boolean;
}

/** The first records of a new log. */
export interface FirstRecords {
  readonly hardState: HardState;
  readonly entries: readonly Entry[];
}

export interface WalCreateOptions extends WalOptions {
  readonly first?: FirstRecords;
}

/** A WAL that is ready for writing. */
export interface WalState {
  readonly metadata: Uint8Array;
  readonly hardState: HardState;
  readonly lastIndex: number;
  readonly segments: readonly SegmentName[];
  readonly file: DiskFile;
  readonly offset: number;
  readonly crc: number;
}

const NO_RECORDS: FirstRecords = { hardState: EMPTY_HARD_STATE, entries: [] };

/**
 * Creates the files of a new log under another name and renames them, so that a crash leaves either
 * a complete log with its first records, or none.
 */
export function createLog(
  disk: Disk,
  directory: string,
  metadata: Uint8Array,
  { segmentBytes = SEGMENT_BYTES, first = NO_RECORDS }: WalCreateOptions,
): WalState {
  if (listSegments(disk, directory).length > 0) {
    const text = { problem: "a WAL already exists", fix: "use it, or choose another directory" };
    throw new WalError("exists", { file: directory }, text);
  }
  const temporary = `${directory}.tmp`;
  disk.removeTree(temporary);
  makeDurableDirectory(disk, temporary, DIRECTORY_MODE);
  const name = segmentName(0, 0);
  const { hardState, entries } = first;
  const encoder = new RecordEncoder(0);
  encoder.crc();
  encoder.metadata(metadata);
  encoder.snapshot(0, 0, undefined);
  for (const entry of entries) encoder.entry(entry);
  if (!isEmptyHardState(hardState)) encoder.state(hardState);
  const made = disk.open(`${temporary}/${name}`, "create", FILE_MODE);
  try {
    made.truncate(segmentBytes);
    made.write(encoder.view(), 0);
    made.datasyncNow();
  } finally {
    made.close();
  }
  disk.syncDirectory(temporary);
  disk.rename(temporary, directory);
  disk.syncDirectory(parentOf(directory));
  return {
    metadata: new Uint8Array(metadata),
    hardState,
    lastIndex: entries.at(-1)?.index ?? 0,
    segments: [{ name, sequence: 0, index: 0 }],
    file: disk.open(`${directory}/${name}`, "write"),
    offset: encoder.length,
    crc: encoder.chain,
  };
}

function parentOf(path: string): string {
  return path.slice(0, Math.max(1, path.lastIndexOf("/")));
}
