// SPDX-License-Identifier: Apache-2.0
//
// The branch point of a timeline is a JSON file. A member has its own as `member/timeline-origin`, and
// copies it to `.records/timeline-ID.json` next to its backups.

import { join } from "node:path";
import type { Disk } from "../base/contracts/disk.ts";
import { readSmallFile, writeSmallFile } from "../base/small-file.ts";
import { type BranchPoint, CAUSES, isTimelineId, type TimelineId } from "../core/archive/index.ts";
import type { DataPaths } from "./data-paths.ts";

const FORMAT = 1;

export interface RecordedBranchPoint extends BranchPoint {
  /** Undefined until the new cluster has started, and knows its ID. */
  readonly timeline: TimelineId | undefined;
}

export function branchPointPath({ member }: DataPaths): string {
  return join(member, "timeline-origin");
}

export function branchPointRecordName(timeline: TimelineId): string {
  return `timeline-${timeline}.json`;
}

export function isBranchPointRecord(name: string): boolean {
  return isTimelineId(/^timeline-(.+)\.json$/.exec(name)?.[1]);
}

/** `suffix` keeps the temporary files of members apart in a shared directory. */
export function writeBranchPoint(
  disk: Disk,
  path: string,
  branchPoint: RecordedBranchPoint,
  suffix?: string,
) {
  writeSmallFile(disk, path, `${JSON.stringify({ format: FORMAT, ...branchPoint })}\n`, suffix);
}

/** Undefined if the file is missing or invalid. */
export function readBranchPoint(disk: Disk, path: string): RecordedBranchPoint | undefined {
  return disk.stat(path) && decodeBranchPoint(readSmallFile(disk, path));
}

/** Undefined if the text is invalid. */
export function decodeBranchPoint(text: string): RecordedBranchPoint | undefined {
  try {
    const { format, cause, timeline, parent, index, revision, unixMs } = JSON.parse(text);
    const isValid =
      format === FORMAT &&
      CAUSES.includes(cause) &&
      [timeline, parent].every((id) => id === undefined || isTimelineId(id)) &&
      [index, revision, unixMs].every(Number.isFinite);
    return isValid ? { cause, timeline, parent, index, revision, unixMs } : undefined;
  } catch {
    return undefined;
  }
}
