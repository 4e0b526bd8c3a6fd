// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import type { Timers } from "../../base/contracts/timers.ts";
import { BucketLag } from "../../core/archive/index.ts";
import { type ArchiveOptions, ArchiveSchedule } from "./archive.ts";
import type { BackupStatus } from "./backup-status.ts";
import { BackupVolume, type BackupVolumeOptions } from "./backup-volume.ts";
import { Backups, type BackupsOptions } from "./backups.ts";
import { BucketUploads } from "./bucket-uploads.ts";
import { MemberTimeline, type MemberTimelineOptions } from "./member-timeline.ts";
import { commandUploads, pendingBackup, Uploads } from "./uploads.ts";

/** What has a WAL and can make snapshots: a member, or `etcdx backup`. */
export interface BackupHost
  extends Pick<BackupVolumeOptions, "job" | "applied" | "storeBytes">,
    Pick<MemberTimelineOptions, "file" | "ofPeers" | "ownTag">,
    Pick<ArchiveOptions, "appliedIndex" | "revision" | "behindSinceMs" | "otherMemberIds">,
    Pick<
      BackupsOptions,
      "others" | "isCurrent" | "leader" | "open" | "termMin" | "contradictedAfter"
    > {
  /** The commit index in the WAL when it was opened. */
  readonly commitAtStart: number;
  /** The last applied entry that the WAL has. */
  readonly storedIndex: () => number;
  /** No later entry may be written to a file. */
  readonly durableIndexMax: () => number;
  readonly status: BackupStatus;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** The scheduled backups, the archive and their uploads; nothing runs until it is started. */
export class BackupJobs {
  readonly #host: BackupHost;
  readonly #volume: BackupVolume;
  readonly #bucket: BucketUploads | undefined;
  readonly #timeline: MemberTimeline;
  #archive: ArchiveSchedule | undefined;
  #backups: Backups | undefined;

  constructor(host: BackupHost) {
    this.#host = host;
    const { job, file, status, clock } = host;
    const volume = new BackupVolume({ ...host, timeline: () => file.id });
    const indexAtStart = Math.max(host.commitAtStart, host.appliedIndex());
    const lag = job.config.bucket === "" ? undefined : new BucketLag(clock, indexAtStart);
    status.bucketLag = lag;
    const bucket =
      lag &&
      new BucketUploads({
        ...host,
        lag,
        timeline: () => this.#timeline,
        branchPoint: () => file.branchPoint,
      });
    this.#volume = volume;
    this.#bucket = bucket;
    this.#timeline = new MemberTimeline({
      ...host,
      ofDirectory: async () =>
        (await volume.scan(clock.unixMs(), false)).flatMap(({ record }) =>
          record === undefined || record.isSuperseded ? [] : record.timeline,
        ),
      continuesDirectory: (timeline) => volume.continues(timeline, file.branchPoint),
      continuesBucket: bucket && ((timeline) => bucket.continues(timeline)),
      position: () => ({ index: host.appliedIndex(), revision: host.revision() }),
      firstRequestTag: () => volume.firstRequestTag(host.storedIndex()),
      changed: () => this.#archive?.writeNow(),
    });
  }

  hasLaterWrites(): Promise<boolean> {
    return this.#timeline.hasLaterWrites();
  }

  startArchive(): void {
    const host = this.#host;
    const intervalMs = host.job.config.archiveIntervalMs;
    if (intervalMs === undefined) return;
    // What was committed before this start belongs to the stored timeline, whatever follows.
    const unchecked = host.file.id === undefined ? 0 : host.commitAtStart;
    this.#archive = new ArchiveSchedule({
      ...host,
      intervalMs,
      send: (request) => this.#volume.archive(request),
      lastIndexAllowed: () =>
        this.#timeline.checked === undefined ? unchecked : host.durableIndexMax(),
      timelineChecked: () => this.#timeline.idle(),
      responded: (hasNewSegments) => this.#bucket?.checkSegments(hasNewSegments),
    });
  }

  /** Entries may have been applied. */
  onTurn(): void {
    this.#archive?.onTurn();
    this.#host.status.bucketLag?.applied(this.#host.appliedIndex());
  }

  /** The log has skipped entries, as when a Raft snapshot has replaced the data. */
  onRestored(): void {
    if (this.#archive === undefined) return;
    this.#archive.onRestored();
    this.checkSchedule();
  }

  /** Saves a backup if one is due, without waiting for the next check. */
  checkSchedule(): void {
    this.#backups?.startCheck();
  }

  /** A member must have published its name, which is the first request of a new log. */
  startSchedule(): void {
    const [host, directory] = [this.#host, this.#volume];
    const { intervalMs, command, recipients } = host.job.config;
    const common = { ...host, directory, intervalMs };
    const pending = () => pendingBackup(directory, host.otherMemberIds());
    this.#backups = new Backups({
      ...common,
      recipients,
      memberId: host.job.identity.memberId,
      timeline: this.#timeline,
      uploads: [
        ...(command === ""
          ? []
          : [new Uploads({ ...common, ...commandUploads(command), pending })]),
        ...(this.#bucket === undefined ? [] : [this.#bucket.backups]),
      ],
      usesReserve: () => directory.usesReserve,
    });
    this.#backups.start();
  }

  async stop(): Promise<void> {
    // Stopping the processes ends whatever the scheduled backups still wait for.
    const stopProcesses = async (): Promise<void> => {
      await this.#archive?.stop();
      await Promise.all([this.#volume.stop(), this.#bucket?.stop()]);
    };
    await Promise.all([this.#backups?.stop(), stopProcesses()]);
  }
}
