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
  type TimelineId,
} from "../../core/archive/index.ts";
import type { DataPaths } from "../../member/index.ts";

const BEGINNINGS = ["bootstrapped", "restored", "joined"] as const;
export type Beginning = (typeof BEGINNINGS)[number];

/** What a member knows about its log before Raft runs. */
export interface LogAtStart {
  readonly clusterId: bigint;
  /** Of the hard state: 0 for a member that joins, and 1 until a new cluster's first election. */
  readonly term: number;
  readonly revision: number;
  /** A random number, if `--force-new-cluster` has just removed other members. */
  readonly forcedTag: number | undefined;
}

/** The timeline of a member's log. Every member keeps it, since backups may be enabled later. */
export class TimelineFile {
  readonly clusterId: bigint;
  readonly #disk: Disk;
  readonly #path: string;
  #text: string;

  constructor(disk: Disk, paths: DataPaths, log: LogAtStart) {
    const { clusterId, term, revision, forcedTag } = log;
    this.clusterId = clusterId;
    this.#disk = disk;
    this.#path = join(paths.member, "history");
    this.#text = this.#read() ?? clusterId.toString(16);
    if (term === 0) this.set("joined");
    else if (term === 1) this.set(revision > 1 ? "restored" : "bootstrapped");
    if (forcedTag !== undefined)
      this.set(nextTimeline(this.id ?? clusterId.toString(16), forcedTag));
  }

  /** Undefined until the ID of a new log is known. */
  get id(): TimelineId | undefined {
    return this.beginning === undefined ? this.#text : undefined;
  }

  get beginning(): Beginning | undefined {
    return BEGINNINGS.find((each) => each === this.#text);
  }

  set(text: TimelineId | Beginning): void {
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
