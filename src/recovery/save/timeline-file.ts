// SPDX-License-Identifier: Apache-2.0
//
// `member/history` is one line: a timeline ID, or how the log began if the ID is not known yet.

import { join } from "node:path";
import type { Disk } from "../../base/contracts/disk.ts";
import { readSmallFile, writeSmallFile } from "../../base/small-file.ts";
import {
  type BranchPoint,
  clusterOf,
  isTimelineId,
  nextTimeline,
  type TimelineId,
} from "../../core/archive/index.ts";
import {
  branchPointPath,
  type DataPaths,
  type RecordedBranchPoint,
  readBranchPoint,
  writeBranchPoint,
} from "../../member/index.ts";

const BEGINNINGS = ["bootstrapped", "restored", "joined"] as const;
export type Beginning = (typeof BEGINNINGS)[number];

/** What a member knows about its log before Raft runs. */
export interface LogAtStart {
  readonly clusterId: bigint;
  /** Of the hard state: 0 for a member that joins, and 1 until a new cluster's first election. */
  readonly term: number;
  /** The last committed entry, without those that `--force-new-cluster` has added. */
  readonly index: number;
  readonly revision: number;
  readonly unixMs: number;
  /** A random number, if `--force-new-cluster` has just removed other members. */
  readonly forcedTag: number | undefined;
}

/** The timeline of a member's log. Every member keeps it, since backups may be enabled later. */
export class TimelineFile {
  readonly clusterId: bigint;
  readonly #disk: Disk;
  readonly #timelineIdPath: string;
  readonly #branchPointPath: string;
  #text: string;
  #branchPoint: RecordedBranchPoint | undefined;

  constructor(disk: Disk, paths: DataPaths, log: LogAtStart) {
    const { clusterId, term, index, revision, unixMs, forcedTag } = log;
    this.clusterId = clusterId;
    this.#disk = disk;
    this.#timelineIdPath = join(paths.member, "history");
    this.#text = this.#read() ?? clusterId.toString(16);
    this.#branchPointPath = branchPointPath(paths);
    this.#branchPoint = readBranchPoint(disk, this.#branchPointPath);
    if (term === 0) this.#setText("joined");
    else if (term === 1) {
      const cause = revision > 1 ? "restored" : "bootstrapped";
      // A restore has recorded more than the member can know.
      if (this.#branchPoint === undefined || this.#branchPoint.timeline !== undefined)
        this.#setBranchPoint({
          cause,
          timeline: undefined,
          parent: undefined,
          index: 0,
          revision,
          unixMs,
        });
      this.#setText(cause);
    }
    if (forcedTag === undefined) return;
    const next = nextTimeline(this.id ?? clusterId.toString(16), forcedTag);
    this.branch(next, { cause: "forced", index, revision, unixMs });
  }

  /** Undefined if this member has not seen its timeline begin. */
  get branchPoint(): RecordedBranchPoint | undefined {
    return this.id !== undefined && this.#branchPoint?.timeline === this.id
      ? this.#branchPoint
      : undefined;
  }

  /** Undefined until the ID of a new log is known. */
  get id(): TimelineId | undefined {
    return this.beginning === undefined ? this.#text : undefined;
  }

  get beginning(): Beginning | undefined {
    return BEGINNINGS.find((each) => each === this.#text);
  }

  /** Sets the first ID of a new log. */
  begin(timeline: TimelineId): void {
    if (
      this.#branchPoint?.timeline === undefined &&
      this.#branchPoint !== undefined &&
      this.beginning !== "joined"
    )
      this.#setBranchPoint({ ...this.#branchPoint, timeline });
    this.#setText(timeline);
  }

  /** Leaves the current timeline for a new one. */
  branch(timeline: TimelineId, branchPoint: Omit<BranchPoint, "parent">): void {
    this.#setBranchPoint({ ...branchPoint, timeline, parent: this.id });
    this.#setText(timeline);
  }

  #setBranchPoint(branchPoint: RecordedBranchPoint): void {
    writeBranchPoint(this.#disk, this.#branchPointPath, branchPoint);
    this.#branchPoint = branchPoint;
  }

  #setText(text: TimelineId | Beginning): void {
    if (text === this.#text) return;
    writeSmallFile(this.#disk, this.#timelineIdPath, `${text}\n`);
    this.#text = text;
  }

  #read(): string | undefined {
    const text =
      this.#disk.stat(this.#timelineIdPath) &&
      readSmallFile(this.#disk, this.#timelineIdPath).trim();
    if (isTimelineId(text)) return clusterOf(text) === this.clusterId ? text : undefined;
    return BEGINNINGS.find((each) => each === text);
  }
}
