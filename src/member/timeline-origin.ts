// SPDX-License-Identifier: Apache-2.0
//
// The origin of a timeline is a JSON file. A member has its own as `member/timeline-origin`, and
// copies it to `.records/timeline-ID.json` next to its backups.

import { join } from "node:path";
import type { Disk } from "../base/contracts/disk.ts";
import { readSmallFile, writeSmallFile } from "../base/small-file.ts";
import { CAUSES, isTimelineId, type Origin, type TimelineId } from "../core/archive/index.ts";
import type { DataPaths } from "./data-paths.ts";

const FORMAT = 1;

export interface RecordedOrigin extends Origin {
  /** Undefined until the new cluster has started, and knows its ID. */
  readonly timeline: TimelineId | undefined;
}

export function originPath({ member }: DataPaths): string {
  return join(member, "timeline-origin");
}

export function originRecordName(timeline: TimelineId): string {
  return `timeline-${timeline}.json`;
}

export function isOriginRecord(name: string): boolean {
  return isTimelineId(/^timeline-(.+)\.json$/.exec(name)?.[1]);
}

/** `suffix` keeps the temporary files of members apart in a shared directory. */
export function writeOrigin(disk: Disk, path: string, origin: RecordedOrigin, suffix?: string) {
  writeSmallFile(disk, path, `${JSON.stringify({ format: FORMAT, ...origin })}\n`, suffix);
}

/** Undefined if the file is missing or invalid. */
export function readOrigin(disk: Disk, path: string): RecordedOrigin | undefined {
  return disk.stat(path) && decodeOrigin(readSmallFile(disk, path));
}

/** Undefined if the text is invalid. */
export function decodeOrigin(text: string): RecordedOrigin | undefined {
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
