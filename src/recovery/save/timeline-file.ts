// SPDX-License-Identifier: Apache-2.0
//
// `member/history` is one line: a timeline ID, or how the log began if the ID is not known yet.

import { join } from "node:path";
import type { Disk } from "../../base/contracts/disk.ts";
import { readSmallFile, writeSmallFile } from "../../base/small-file.ts";
import {
  clusterOf,
  isTimelineId,
  nextTimeline,
  type Origin,
  type TimelineId,
} from "../../core/archive/index.ts";
import {
  type DataPaths,
  originPath,
  type RecordedOrigin,
  readOrigin,
  writeOrigin,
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
  readonly #path: string;
  readonly #originPath: string;
  #text: string;
  #origin: RecordedOrigin | undefined;

  constructor(disk: Disk, paths: DataPaths, log: LogAtStart) {
    const { clusterId, term, index, revision, unixMs, forcedTag } = log;
    this.clusterId = clusterId;
    this.#disk = disk;
    this.#path = join(paths.member, "history");
    this.#text = this.#read() ?? clusterId.toString(16);
    this.#originPath = originPath(paths);
    this.#origin = readOrigin(disk, this.#originPath);
    if (term === 0) this.#setText("joined");
    else if (term === 1) {
      const cause = revision > 1 ? "restored" : "bootstrapped";
      // A restore has recorded more than the member can know.
      if (this.#origin === undefined || this.#origin.timeline !== undefined)
        this.#setOrigin({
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
  get origin(): RecordedOrigin | undefined {
    return this.id !== undefined && this.#origin?.timeline === this.id ? this.#origin : undefined;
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
      this.#origin?.timeline === undefined &&
      this.#origin !== undefined &&
      this.beginning !== "joined"
    )
      this.#setOrigin({ ...this.#origin, timeline });
    this.#setText(timeline);
  }

  /** Leaves the current timeline for a new one. */
  branch(timeline: TimelineId, origin: Omit<Origin, "parent">): void {
    this.#setOrigin({ ...origin, timeline, parent: this.id });
    this.#setText(timeline);
  }

  #setOrigin(origin: RecordedOrigin): void {
    writeOrigin(this.#disk, this.#originPath, origin);
    this.#origin = origin;
  }

  #setText(text: TimelineId | Beginning): void {
    if (text === this.#text) return;
    writeSmallFile(this.#disk, this.#path, `${text}\n`);
    this.#text = text;
  }

  #read(): string | undefined {
    const text = this.#disk.stat(this.#path) && readSmallFile(this.#disk, this.#path).trim();
    if (isTimelineId(text)) return clusterOf(text) === this.clusterId ? text : undefined;
    return BEGINNINGS.find((each) => each === text);
  }
}
