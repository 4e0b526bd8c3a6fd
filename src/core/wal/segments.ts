// SPDX-License-Identifier: Apache-2.0

import type { Disk } from "../../base/contracts/disk.ts";
import { WalError } from "./errors.ts";
import { parseSegmentName, type SegmentName } from "./format.ts";

/** The segments in the directory in order. Ignores other names, such as `0.tmp`. */
export function listSegments(disk: Disk, directory: string): SegmentName[] {
  return disk.list(directory).flatMap((name) => parseSegmentName(name) ?? []);
}

/** Refuses gaps in the sequence numbers: a segment is missing. */
export function checkSequence(directory: string, segments: readonly SegmentName[]): void {
  for (const [at, segment] of segments.entries()) {
    const before = segments[at - 1];
    if (before === undefined || segment.sequence === before.sequence + 1) continue;
    throw new WalError(
      "segments-missing",
      { file: `${directory}/${segment.name}` },
      {
        problem:
          `WAL file number ${segment.sequence - 1} is missing: the previous file is ` +
          `${before.name}`,
        fix: "restore the missing files, start the member with --rejoin, or remove it and add it again",
      },
    );
  }
}

/**
 * The segments with the WAL after entry `index`: the last one whose name does not start later, and
 * all that follow.
 */
export function segmentsFrom(disk: Disk, directory: string, index: number): SegmentName[] {
  const all = listSegments(disk, directory);
  const first = all.findLastIndex((segment) => segment.index <= index);
  if (first === -1) {
    throw new WalError(
      "not-found",
      { file: directory },
      {
        problem:
          all.length === 0
            ? "the directory has no WAL files"
            : `the WAL must reach back to entry ${index}, but its first file is ${all[0]?.name}`,
        fix: "check the data directory, or restore the missing files",
      },
    );
  }
  const chosen = all.slice(first);
  checkSequence(directory, chosen);
  return chosen;
}
