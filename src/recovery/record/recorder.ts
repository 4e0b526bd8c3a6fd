// SPDX-License-Identifier: Apache-2.0

import { setTimeout as delay } from "node:timers/promises";
import { RANDOM_BOUND_MAX } from "../../base/contracts/random.ts";
import { failureAdvice } from "../../client/failure-text.ts";
import type { ClientOptions } from "../../client/index.ts";
import {
  EMPTY_GENERATION,
  isBumped,
  RECORDED_TERM_MIN,
  timelineId,
} from "../../core/archive/index.ts";
import { Wal, WalError } from "../../core/wal/index.ts";
import { AuthProbe } from "./auth-probe.ts";
import { ChangeLog } from "./change-log.ts";
import { AccessError, connect, OtherHistory, type Source } from "./connect.ts";
import { RECONNECT_MS_MAX, RECONNECT_MS_MIN, REPEAT_MS } from "./limits.ts";
import { Recording, type RecordingOptions, timelineFile } from "./recording.ts";

const CALLER = "record/recorder.ts";

export interface RecorderOptions extends RecordingOptions {
  readonly clientOptions: ClientOptions;
  /** Gets each member before it is recorded, and the cluster that has been recorded so far; throws to refuse it. */
  readonly accept: (source: Source, recordedClusterId: bigint | undefined) => void;
}

/** Records whichever cluster the endpoints lead to. The caller holds the lock of the directory. */
export class Recorder {
  /** Undefined until the first member has responded. */
  recording: Recording | undefined;
  /** Why no member is being followed. */
  problem: string | undefined = "no member has responded yet";
  readonly #options: RecorderOptions;
  #pauseMs = 0;
  #logged = { text: "", atMs: 0 };

  constructor(options: RecorderOptions) {
    this.#options = options;
  }

  /**
   * Resolves after the signal. Rejects if waiting cannot help: the credentials are rejected, the WAL
   * has failed, or the first start finds no member, which is usually due to a wrong flag.
   */
  async run(signal: AbortSignal): Promise<void> {
    const { disk, paths, clock } = this.#options;
    if (Wal.exists(disk, paths.wal)) this.recording = new Recording(this.#options);
    // The witnesses and the key of a deleted log say nothing about the next one.
    else disk.removeTree(paths.wal);
    try {
      while (!signal.aborted) {
        const sinceMs = clock.monotonicMs();
        const cause = await this.#followOneMember(signal);
        if (signal.aborted) break;
        if (cause instanceof AccessError || cause instanceof WalError) throw cause;
        const isOther = cause instanceof OtherHistory;
        this.#report(`${isOther ? "the cluster has changed: " : ""}${failureAdvice(cause)}`);
        // A connection that fails soon after it has caught up must not be repeated without a pause.
        if (clock.monotonicMs() - sinceMs > RECONNECT_MS_MAX) this.#pauseMs = 0;
        this.#pauseMs = Math.min(Math.max(2 * this.#pauseMs, RECONNECT_MS_MIN), RECONNECT_MS_MAX);
        await delay(this.#pauseMs, undefined, { signal }).catch(() => {});
      }
    } finally {
      await this.recording?.stop();
    }
  }

  /** Returns why that has ended. */
  async #followOneMember(signal: AbortSignal): Promise<unknown> {
    const { accept, logger } = this.#options;
    let source: Source;
    try {
      source = await this.#connect();
    } catch (cause) {
      if (this.recording === undefined) throw cause;
      return cause;
    }
    accept(source, this.recording?.log.identity.clusterId);
    if (this.recording?.otherHistory !== undefined)
      await this.#replace(this.recording, source, this.recording.otherHistory);
    const recording = this.recording ?? (await this.#begin(source, undefined));
    let wasCurrent = false;
    const cause = await recording.follow(source, signal, () => {
      wasCurrent = true;
      [this.problem, this.#logged.text] = [undefined, ""];
      const fields = { endpoint: source.endpoint, revision: recording.log.revision };
      logger.log("info", CALLER, "recording the cluster's writes", fields);
    });
    // A new connection must confirm it: a paused member of etcd can serve one stale read.
    if (cause instanceof OtherHistory && !wasCurrent) await this.#replace(recording, source, cause);
    return cause;
  }

  #connect(): Promise<Source> {
    return connect(this.#options.clientOptions, this.recording?.log.identity.clusterId);
  }

  async #replace(old: Recording, source: Source, { message }: OtherHistory): Promise<void> {
    const { disk, paths, logger } = this.#options;
    this.recording = undefined;
    await old.stop();
    const [aside, isArchived] = [
      `${paths.wal}.previous`,
      old.status.archive.chainEnd >= old.log.index,
    ];
    logger.log("warn", CALLER, "the cluster was restored or replaced; starting a new timeline", {
      reason: message,
      "previous-cluster-id": old.log.identity.clusterId.toString(16),
      "unarchived-wal": isArchived ? undefined : aside,
      "next-step":
        "if you have not restored it, check --endpoints and the cluster's data. The earlier backups stay, and --timeline selects them",
    });
    // The rename is atomic, so that a crash leaves no part of a WAL.
    disk.removeTree(aside);
    disk.rename(paths.wal, aside);
    disk.syncDirectory(paths.member);
    if (isArchived) disk.removeTree(aside);
    await this.#begin(source, old.log.revision);
  }

  async #begin(source: Source, previousRevision: number | undefined) {
    const { clusterId, revision } = source;
    const { paths, random, clock } = this.#options;
    const probe = new AuthProbe(source, clock);
    const term = await probe.termAfter(RECORDED_TERM_MIN).finally(() => probe.close());
    // Only a restore's bump shows that the cluster has not lost its data, and may replace another timeline.
    // A second restore may begin only a little above the first.
    const isRestored = revision > (previousRevision ?? revision) && isBumped(0, revision);
    const tag = random.intBelow(RANDOM_BOUND_MAX);
    timelineFile(this.#options, clusterId).begin(
      timelineId(clusterId, EMPTY_GENERATION + Number(isRestored), tag),
    );
    const identity = { clusterId, memberId: BigInt(tag) + 1n };
    ChangeLog.create({ ...this.#options, directory: paths.wal }, identity, revision, term);
    this.recording = new Recording(this.#options, true);
    return this.recording;
  }

  #report(text: string): void {
    const { clock, logger } = this.#options;
    const atMs = clock.monotonicMs();
    this.problem = text;
    if (text === this.#logged.text && atMs - this.#logged.atMs < REPEAT_MS) return;
    this.#logged = { text, atMs };
    logger.log("warn", CALLER, "not recording; will connect again", { error: text });
  }
}
