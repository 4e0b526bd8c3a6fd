// SPDX-License-Identifier: Apache-2.0
//
// Under which timeline a member writes its backups and segments.
//
// Files of two Raft logs must never share a timeline: a restore would mix them, and the retention of
// one would delete the other's. The ID is in the data directory, so a copy of a disk has it too.
//
// For example, staging starts from a copy of production's disk, with production's bucket. Both write
// as timeline A. Production then finds a segment that ends at entry 900, while its own log ends at
// 500. It moves to B, saves a backup there, and leaves all files of A alone. Staging finds an entry
// 500 that differs from its own, tries B, finds production's backup there, and moves to C.
//
// A member checks at its start, before it writes a file, and again before each deletion. The next ID
// is a hash of the current one, so members of one cluster reach the same ID without an agreement; one
// that has not seen the evidence adopts the highest ID of its peers. ADR 48 has the rules.

import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { settlesWithin, type Timers } from "../../base/contracts/timers.ts";
import {
  clusterOf,
  EMPTY_GENERATION,
  highestTimeline,
  nextTimeline,
  type Position,
  type TimelineId,
  timelineId,
} from "../../core/archive/index.ts";
import type { TimelineFile } from "./timeline-file.ts";

const CALLER = "save/member-timeline.ts";
/** The bucket's evidence is awaited this long. After that it only holds up the uploads. */
const BUCKET_MS_MAX = 5000;
/** How long a start waits for evidence of later writes. That includes starting two processes on a busy machine. */
const START_MS_MAX = 10_000;
/** A member that cannot compute the ID waits this long for a peer that knows it. */
const PEERS_MS_MAX = 10_000;

/** Whether all files of a timeline can be of this member's log. Undefined without a quorum. */
type Continues = (timeline: TimelineId) => Promise<boolean | undefined>;

export interface MemberTimelineOptions {
  readonly file: TimelineFile;
  /** The timelines of the peers that list this member. */
  readonly ofPeers: () => Promise<readonly TimelineId[]>;
  /** The timelines of the backups in the directory. */
  readonly ofDirectory: () => Promise<readonly TimelineId[]>;
  readonly continuesDirectory: Continues;
  readonly continuesBucket: Continues | undefined;
  readonly firstRequestTag: () => Promise<number | undefined>;
  readonly position: () => Position;
  /** An observer of etcd starts a timeline with it: nothing shows whether etcd was restored since earlier backups. */
  readonly ownTag?: number | undefined;
  /** Called when `checked` has changed. */
  readonly changed: () => void;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

export class MemberTimeline {
  readonly #options: MemberTimelineOptions;
  #isChecked = false;
  #running: Promise<void> | undefined;
  #bucketCheck: Promise<void> | undefined;
  #unknownSinceMs: number | undefined;

  constructor(options: MemberTimelineOptions) {
    this.#options = options;
  }

  /** Undefined until it is known that the log continues this timeline's files. */
  get checked(): TimelineId | undefined {
    return this.#isChecked ? this.#options.file.id : undefined;
  }

  /** Resolves when no check is running. */
  async idle(): Promise<void> {
    await this.#running?.catch(() => {});
  }

  /** To be repeated: it needs a quorum, and peers may report another timeline later. */
  check(): Promise<void> {
    this.#running ??= this.#checkOnce().finally(() => {
      this.#running = undefined;
    });
    return this.#running;
  }

  /**
   * Whether the files of the stored timeline prove that the log has lost its end. A directory or a bucket
   * that fails or is late proves nothing. It must precede `check`, which would start another timeline.
   */
  async hasLaterWrites(): Promise<boolean> {
    const { file, continuesDirectory, continuesBucket, timers } = this.#options;
    const timeline = file.id;
    if (timeline === undefined) return false;
    let isProven = false;
    const checks = [continuesDirectory, continuesBucket].map(async (continues) => {
      if ((await continues?.(timeline)) === false) isProven = true;
    });
    await settlesWithin(timers, Promise.allSettled(checks), START_MS_MAX);
    return isProven;
  }

  /** Must succeed before each deletion from the directory, which a copy of this member may share. */
  async checkDirectory(): Promise<boolean> {
    const timeline = this.checked;
    if (timeline === undefined) return false;
    const isContinued = await this.#options.continuesDirectory(timeline);
    if (isContinued === false) this.leave(timeline);
    return isContinued === true && timeline === this.checked;
  }

  /** Must succeed once before the first upload: a disk that was rolled back has lost the other evidence. */
  checkBucket(): Promise<void> {
    const { continuesBucket } = this.#options;
    const check = async (): Promise<void> => {
      if (continuesBucket !== undefined && !(await this.#leaveForks(continuesBucket)))
        throw new Error("the cluster has no quorum");
    };
    this.#bucketCheck ??= check().catch((error: unknown) => {
      this.#bucketCheck = undefined;
      throw error;
    });
    return this.#bucketCheck;
  }

  /** A file of this timeline is of another log. Nothing is written until the next one is checked. */
  leave(timeline: TimelineId): void {
    if (timeline !== this.#options.file.id) return;
    this.#isChecked = false;
    this.#bucketCheck = undefined;
    this.#fork(timeline);
  }

  async #checkOnce(): Promise<void> {
    const { file, ofPeers, continuesDirectory, timers, changed } = this.#options;
    const reported = await ofPeers();
    const known = highestTimeline([...reported, ...(file.id === undefined ? [] : [file.id])]);
    const timeline = known ?? (await this.#firstTimeline());
    if (timeline === undefined) return;
    this.#set(timeline);
    if (this.#isChecked || !(await this.#leaveForks(continuesDirectory))) return;
    // The uploads repeat a failed check, and report it.
    await settlesWithin(timers, this.checkBucket(), BUCKET_MS_MAX).catch(() => {});
    this.#isChecked = true;
    changed();
  }

  async #firstTimeline(): Promise<TimelineId | undefined> {
    const { file, firstRequestTag, ofDirectory, ownTag, clock } = this.#options;
    const tag = file.beginning === "joined" ? undefined : await firstRequestTag();
    const generation = EMPTY_GENERATION + Number(file.beginning === "restored");
    if (tag !== undefined) return timelineId(file.clusterId, generation, tag);
    this.#unknownSinceMs ??= clock.monotonicMs();
    if (clock.monotonicMs() - this.#unknownSinceMs < PEERS_MS_MAX) return undefined;
    // The peers are etcd or an earlier release, save no backups, or have lost their disks too.
    const earlier = (await ofDirectory()).filter((each) => clusterOf(each) === file.clusterId);
    const last = highestTimeline(earlier) ?? file.clusterId.toString(16);
    return ownTag === undefined ? last : nextTimeline(last, ownTag);
  }

  /** Goes on to the next timeline until the log continues its files. False without a quorum. */
  async #leaveForks(continues: Continues): Promise<boolean> {
    const { file } = this.#options;
    for (let timeline = file.id; timeline !== undefined; timeline = file.id) {
      const isContinued = await continues(timeline);
      if (isContinued === undefined) return false;
      if (timeline !== file.id) continue;
      if (isContinued) return true;
      this.#fork(timeline);
    }
    return false;
  }

  #fork(timeline: TimelineId): void {
    const next = nextTimeline(timeline);
    const text =
      "the Raft log does not continue the backups; starting a new timeline. " +
      "Unless the disks were rolled back, a copy of this cluster uses the same directory or bucket";
    const fields = { "previous-history": timeline, history: next, timeline: next };
    this.#options.logger.log("warn", CALLER, text, fields);
    this.#set(next);
  }

  #set(timeline: TimelineId): void {
    const { file, position, clock, changed } = this.#options;
    if (timeline === file.id) return;
    if (file.id === undefined) file.begin(timeline);
    else file.branch(timeline, { cause: "forked", ...position(), unixMs: clock.unixMs() });
    if (this.#isChecked) changed();
  }
}
