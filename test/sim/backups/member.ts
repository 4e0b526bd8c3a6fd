// SPDX-License-Identifier: Apache-2.0

import { basename } from "node:path";
import { silentLogger as logger } from "../../../src/base/contracts/logger.ts";
import { BucketLag, type LogEnd } from "../../../src/core/archive/index.ts";
import { createSha256 as digest } from "../../../src/platform/sha256.ts";
import { systemTimers as timers } from "../../../src/platform/system-timers.ts";
import { positionInName, segmentAt } from "../../../src/recovery/files/index.ts";
import { ArchiveWriter } from "../../../src/recovery/save/archive-writer.ts";
import { BackupDirectory } from "../../../src/recovery/save/backup-directory.ts";
import type { BackupChunk, BackupSource } from "../../../src/recovery/save/backup-store.ts";
import { Backups } from "../../../src/recovery/save/backups.ts";
import { BucketMirror } from "../../../src/recovery/save/bucket-mirror.ts";
import { BucketPosition } from "../../../src/recovery/save/bucket-position.ts";
import type { BucketParent } from "../../../src/recovery/save/bucket-process.ts";
import { BucketUploads } from "../../../src/recovery/save/bucket-uploads.ts";
import { BackupStatus, TimelineFile } from "../../../src/recovery/save/index.ts";
import { MemberTimeline } from "../../../src/recovery/save/member-timeline.ts";
import { OwnLog } from "../../../src/recovery/save/own-log.ts";
import { Retention } from "../../../src/recovery/save/retention.ts";
import { SegmentSizes } from "../../../src/recovery/save/segment-sizes.ts";
import { BUCKET_URL, type SimBucket } from "./bucket.ts";
import { type Machine, PATHS, type SimCluster } from "./cluster.ts";

export const TICK_MS = 10_000;
export const INTERVAL_MS = 4 * TICK_MS;
const BACKUP_BYTES = 512;

/** A fault of an earlier release, to show that the model finds it. */
export type Defect =
  | "uploads plaintext"
  | "checks only at its start"
  | "infers the branch point"
  | "schedules by wall time"
  | "measures attempts"
  | "forgets its files after a failed upload"
  | "keeps the files of replaced members"
  | "demands the last state";

export interface MemberSetup {
  readonly bucket: SimBucket;
  readonly defect: Defect | undefined;
  readonly peers: () => readonly SimMember[];
  readonly uploaded: (path: string) => void;
  readonly violated: (text: string) => void;
  /** Counts the calls that bucket processes are serving. */
  readonly calls: { count: number };
}

/** One run of a member: the real backup code, without its processes, on a simulated disk and bucket. */
export class SimMember {
  readonly status = new BackupStatus();
  readonly file: TimelineFile;
  readonly lag: BucketLag;
  readonly memberId: bigint;
  readonly #cluster: SimCluster;
  readonly #timeline: MemberTimeline;
  readonly #backups: Backups;
  readonly #writer: ArchiveWriter | undefined;
  readonly #uploads: BucketUploads | undefined;
  savedCount = 0;
  isStopped = false;

  constructor(cluster: SimCluster, machine: Machine, setup: MemberSetup) {
    const { disk, memberId, joinedAt } = machine;
    const { clock, term, settings } = cluster;
    const { status } = this;
    const { defect, peers } = setup;
    this.#cluster = cluster;
    this.memberId = memberId;
    const identity = { clusterId: cluster.id, memberId };
    const start = {
      ...identity,
      ...cluster.position,
      term: joinedAt > 0 && !machine.hasStarted ? 0 : term,
      unixMs: clock.unixMs(),
      forcedTag: undefined,
    };
    const file = new TimelineFile(disk, PATHS, start);
    this.file = file;
    machine.hasStarted = true;
    this.lag = new BucketLag(clock, start.index);
    const config = {
      directory: "/backups",
      intervalMs: INTERVAL_MS,
      keep: settings.keep,
      command: "",
      bucket: settings.hasBucket ? BUCKET_URL : "",
      archiveIntervalMs: settings.hasArchive ? TICK_MS : undefined,
      recipients: settings.isEncrypted ? ["age1"] : [],
    };
    const applied = async () => cluster.position;
    const log = new OwnLog({ disk, timers, walDirectory: PATHS.wal, applied });
    const base = {
      config,
      identity,
      disk,
      digest,
      clock,
      timers,
      logger,
      status,
      log,
      timeline: () => file.id ?? "",
      spareBytes: () => Infinity,
    };
    const files = {
      ...base,
      retention: new Retention({ ...base, storeBytes: () => BACKUP_BYTES }),
      segmentSizes: new SegmentSizes(),
    };
    const directory = new BackupDirectory({ ...files, progress: () => {} });
    // Only the name of a file shows that it is encrypted.
    const encrypt = async function* (bytes: Uint8Array) {
      yield bytes;
    };
    this.#writer = settings.hasArchive
      ? new ArchiveWriter({ ...files, walDirectory: PATHS.wal, encrypt })
      : undefined;

    const startProcess = (parent: BucketParent) => {
      const accept = (upload = ""): void => {
        if (this.isStopped) throw new Error("the process was killed");
        if (/\.(db|seg)(\.age)?$/.test(upload)) setup.uploaded(upload);
        if (settings.isEncrypted && /\.(db|seg)$/.test(upload))
          setup.violated(`plaintext: ${upload}`);
        if (defect === "measures attempts" && upload)
          parent.restorable({ ...cluster.position, unixMs: clock.unixMs() });
      };
      const changed = defect === "measures attempts" ? () => {} : parent.restorable;
      const position = { url: BUCKET_URL, path: `${PATHS.member}/bucket-position`, changed, disk };
      const foreignAmong = async <F extends LogEnd>(ends: readonly F[]) => {
        if (defect === "checks only at its start" && this.#timeline.checked) return [];
        const hasForgotten =
          defect === "forgets its files after a failed upload" && status.allFailures > 0;
        if (!hasForgotten) return log.foreignAmong(ends);
        const entries = await log.entries(ends.map(({ index = 0 }) => index));
        return ends.filter(
          (end) => "memberId" in end && end.memberId === memberId && !entries.has(end.index ?? 0),
        );
      };
      const s3 = setup.bucket.client(disk, accept);
      const deleteObject = async (url: string): Promise<void> => {
        const index = segmentAt(url)?.lastIndex ?? positionInName(basename(url))?.index ?? Infinity;
        if (defect !== "keeps the files of replaced members" || index > joinedAt)
          await s3.deleteObject(url);
      };
      const mirror = new BucketMirror({
        ...base,
        config: defect === "uploads plaintext" ? { ...config, recipients: [] } : config,
        log: { foreignAmong },
        s3: { ...s3, deleteObject },
        ambiguous: parent.ambiguous,
        position: new BucketPosition(position, clock.unixMs()),
        forked: parent.forked,
        listNames: async (path) => disk.list(path),
      });
      const call = async (name: "upload", argument: never) => {
        setup.calls.count++;
        return mirror[name](argument).finally(() => setup.calls.count--);
      };
      return { call: call as never, stop: () => {} };
    };
    const uploads = settings.hasBucket
      ? new BucketUploads({
          ...base,
          job: { config, identity, paths: PATHS },
          lag: this.lag,
          applied,
          start: startProcess,
          timeline: () => this.#timeline,
          branchPoint: () => file.branchPoint,
          otherMemberIds: () => peers().map((peer) => peer.memberId),
        })
      : undefined;
    this.#uploads = uploads;
    this.#timeline = new MemberTimeline({
      ...base,
      file,
      ofPeers: async () => peers().flatMap((peer) => peer.file.id ?? []),
      ofDirectory: async () => [],
      continuesDirectory: (id) =>
        directory.continues(
          id,
          defect === "infers the branch point" ? undefined : file.branchPoint,
        ),
      continuesBucket: uploads && ((id) => uploads.continues(id)),
      firstRequestTag: async () => log.firstRequestTag(cluster.log.length),
      position: () => cluster.position,
      changed: () => {},
    });
    const wallClock = { unixMs: () => clock.unixMs(), monotonicMs: () => clock.unixMs() };
    this.#backups = new Backups({
      ...base,
      ...config,
      clock: defect === "schedules by wall time" ? wallClock : clock,
      directory,
      memberId,
      timeline: this.#timeline,
      uploads: uploads ? [uploads.backups] : [],
      leader: () => cluster.leaderId,
      otherMemberIds: () => peers().map((peer) => peer.memberId),
      others: async () =>
        peers().map((peer) => ({
          id: peer.memberId,
          lastMs: peer.status.ownMs,
          isFailing: peer.status.isFailing,
        })),
      isCurrent: async () => true,
      usesReserve: () => false,
      open: async () => this.#snapshot(),
    });
  }

  /** Does what the member's timers do. Uploads go on afterwards. */
  async tick(): Promise<void> {
    const writer = this.#writer;
    writer?.mark({ ...this.#cluster.position, unixMs: this.#cluster.clock.unixMs() });
    await this.#timeline.check();
    if (writer !== undefined && this.#timeline.checked !== undefined) {
      await writer.write();
      this.status.archive.chainStart = writer.chainStart;
      this.#uploads?.checkSegments(true);
    }
    await this.#backups.check();
  }

  /** A backup contains only the fingerprint of its last entry, which identifies the state. */
  #snapshot(): BackupSource {
    const { index = 0, term = 0, revision = 0, fingerprint = 0 } = this.#cluster.last ?? {};
    const bytes = Buffer.alloc(BACKUP_BYTES);
    bytes.writeUInt32BE(fingerprint);
    const hash = digest();
    hash.update(bytes);
    const chunks: BackupChunk[] = [
      { kind: "chunk", bytes },
      { kind: "end", hash: hash.finish() },
    ];
    this.savedCount++;
    const next = async () => chunks.shift() as BackupChunk;
    return {
      sizeBytes: BACKUP_BYTES,
      revision,
      snapshot: { metadata: { index, term } },
      next,
      close: () => {},
    };
  }
}
