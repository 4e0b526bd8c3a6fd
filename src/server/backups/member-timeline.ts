// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { settlesWithin, type Timers } from "../../base/contracts/timers.ts";
import {
  clusterOf,
  EMPTY_GENERATION,
  highestTimeline,
  nextTimeline,
  type TimelineId,
  timelineId,
} from "../../core/archive/index.ts";
import type { Applied, LogEnd } from "./log-ends.ts";
import type { TimelineFile } from "./timeline-file.ts";

const CALLER = "backups/member-timeline.ts";
/** The bucket's evidence is awaited this long. After that it only holds up the uploads. */
const BUCKET_MS_MAX = 5000;
/** A member that cannot compute the ID waits this long for a peer that knows it. */
const PEERS_MS_MAX = 10_000;

type Ends = (timeline: TimelineId) => Promise<readonly LogEnd[]>;

export interface MemberTimelineOptions {
  readonly file: Pick<TimelineFile, "clusterId" | "id" | "beginning" | "set">;
  /** The timelines of the peers that list this member. */
  readonly ofPeers: () => Promise<readonly TimelineId[]>;
  /** Makes a linearizable read; undefined without a quorum. */
  readonly applied: () => Promise<Applied | undefined>;
  /** The timelines of the backups in the directory. */
  readonly ofDirectory: () => Promise<readonly TimelineId[]>;
  readonly directoryEnds: Ends;
  readonly bucketEnds: Ends | undefined;
  readonly hasEnds: (ends: readonly LogEnd[], applied: Applied) => Promise<boolean>;
  readonly firstRequestTag: () => Promise<number | undefined>;
  /** Called when `checked` has changed. */
  readonly changed: () => void;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** Finds out under which timeline this member writes its files. ADR 48 has the rules. */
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

  /** Must succeed once before the first upload: a disk that was rolled back has lost the other evidence. */
  checkBucket(): Promise<void> {
    const { bucketEnds } = this.#options;
    const check = async (): Promise<void> => {
      if (bucketEnds !== undefined && !(await this.#leaveForks(bucketEnds)))
        throw new Error("the cluster has no quorum");
    };
    this.#bucketCheck ??= check().catch((error: unknown) => {
      this.#bucketCheck = undefined;
      throw error;
    });
    return this.#bucketCheck;
  }

  async #checkOnce(): Promise<void> {
    const { file, ofPeers, directoryEnds, timers, changed } = this.#options;
    const reported = await ofPeers();
    const known = highestTimeline([...reported, ...(file.id === undefined ? [] : [file.id])]);
    const timeline = known ?? (await this.#firstTimeline());
    if (timeline === undefined) return;
    this.#set(timeline);
    if (this.#isChecked || !(await this.#leaveForks(directoryEnds))) return;
    // The uploads repeat a failed check, and report it.
    await settlesWithin(timers, this.checkBucket(), BUCKET_MS_MAX).catch(() => {});
    this.#isChecked = true;
    changed();
  }

  async #firstTimeline(): Promise<TimelineId | undefined> {
    const { file, firstRequestTag, ofDirectory, clock } = this.#options;
    const tag = file.beginning === "joined" ? undefined : await firstRequestTag();
    const generation = EMPTY_GENERATION + Number(file.beginning === "restored");
    if (tag !== undefined) return timelineId(file.clusterId, generation, tag);
    this.#unknownSinceMs ??= clock.monotonicMs();
    if (clock.monotonicMs() - this.#unknownSinceMs < PEERS_MS_MAX) return undefined;
    // The peers are etcd or an earlier release, save no backups, or have lost their disks too.
    const earlier = (await ofDirectory()).filter((each) => clusterOf(each) === file.clusterId);
    return highestTimeline(earlier) ?? file.clusterId.toString(16);
  }

  /** Goes on to the next timeline until the log continues its files. False without a quorum. */
  async #leaveForks(endsOf: Ends): Promise<boolean> {
    const { file, applied, hasEnds, logger } = this.#options;
    for (let timeline = file.id; timeline !== undefined; timeline = file.id) {
      const ends = await endsOf(timeline);
      if (ends.length === 0) return true;
      const state = await applied();
      if (state === undefined) return false;
      const isContinued = await hasEnds(ends, state);
      if (timeline !== file.id) continue;
      if (isContinued) return true;
      const next = nextTimeline(timeline);
      const text = "the Raft log does not continue the backups; starting a new timeline";
      logger.log("warn", CALLER, text, {
        "previous-history": timeline,
        history: next,
        timeline: next,
      });
      this.#set(next);
    }
    return false;
  }

  #set(timeline: TimelineId): void {
    const { file, changed } = this.#options;
    if (timeline === file.id) return;
    file.set(timeline);
    if (this.#isChecked) changed();
  }
}
