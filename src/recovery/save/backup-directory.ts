// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import type { Digest } from "../../base/contracts/digest.ts";
import {
  type Disk,
  DiskError,
  type DiskFile,
  UNSYNCED_BYTES_MAX,
} from "../../base/contracts/disk.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { nextTurn, type Timers } from "../../base/contracts/timers.ts";
import { makeDurableDirectory } from "../../base/durable-directory.ts";
import { DIRECTORY_MODE, FILE_MODE } from "../../base/file-modes.ts";
import { writeSmallFile } from "../../base/small-file.ts";
import type { BackupFile, RecordedBackup } from "../../core/archive/index.ts";
import {
  endOf,
  type Gap,
  gapsOf,
  latestMeansOthers,
  ownBackups,
  type TimelineId,
  TimelineSpans,
  tipsOf,
  withWindows,
} from "../../core/archive/index.ts";
import {
  branchPointRecordName,
  type Identity,
  isBranchPointRecord,
  type RecordedBranchPoint,
  readBranchPoint,
  writeBranchPoint,
} from "../../member/index.ts";
import type { BackupConfig } from "../files/index.ts";
import {
  backupName,
  backupNameWith,
  backupTime,
  contradictionName,
  ENCRYPTED_SUFFIX,
  listArchive,
  listBackups,
  markCovering,
  recordPath,
  recordsDirectory,
  snapshotMarkerDirectory,
  uploadName,
  writeRecord,
} from "../files/index.ts";
import type { BackupSource, BackupStore, Inspection, PendingBackup } from "./backup-store.ts";
import {
  allSegments,
  backupsOf,
  mayUpload,
  movedDirectory,
  pendingDirectory,
  segmentsOf,
  spaceAdvice,
} from "./own-files.ts";
import type { OwnLog } from "./own-log.ts";
import type { Retention } from "./retention.ts";
import type { SegmentSizes } from "./segment-sizes.ts";

const CALLER = "save/backup-directory.ts";
const READ_BYTES = 256 * 1024;
const HASH_BYTES = 32;
/** Free space is checked again after this many bytes were written. */
const SPACE_CHECK_BYTES = 4 * 1024 * 1024;
/** A backup's name, then the ID of the member that writes it; earlier releases omit that. */
const UNFINISHED = /^(.+\.db)(?:\.([0-9a-f]+))?\.unfinished$/;
/** Another member's unfinished file, or a record without its file, is left over after this time. */
const LEFTOVER_MS = 3_600_000;
/** Each gap that is reported is a series of a metric. */
const GAPS_MAX = 10;

export interface BackupDirectoryOptions {
  readonly config: BackupConfig;
  readonly identity: Identity;
  readonly timeline: () => TimelineId;
  readonly log: Pick<OwnLog, "foreignAmong" | "entries">;
  readonly retention: Retention;
  readonly segmentSizes: Pick<SegmentSizes, "uncut">;
  /** Free space beyond what the store and the WAL need; may be negative. */
  readonly spareBytes: () => number;
  /** Called while a backup is read back. */
  readonly progress: () => void;
  readonly digest: () => Digest;
  readonly disk: Disk;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** The files in `--backup-dir`, which only the backup process accesses. Blocks on the disk. */
export class BackupDirectory implements BackupStore {
  readonly #options: BackupDirectoryOptions;
  readonly #path: string;

  constructor(options: BackupDirectoryOptions) {
    this.#options = options;
    this.#path = options.config.directory;
  }

  pathOf(name: string): string {
    return join(this.#path, name);
  }

  async scan(nowMs: number, isAlone: boolean): Promise<BackupFile[]> {
    const files = this.#list();
    this.#removeLeftovers(nowMs, isAlone);
    return files;
  }

  /**
   * Whether all files of the timeline can be of this member's log; if so, records its branch point. Undefined
   * without a quorum. A file whose entry the WAL has lost is taken to be the cluster's own.
   */
  async continues(timeline: TimelineId, branchPoint: RecordedBranchPoint | undefined) {
    const { disk, log, identity } = this.#options;
    const backups = backupsOf(disk, this.#path, timeline);
    const tips = tipsOf(segmentsOf(disk, this.#path, timeline));
    const ends = [...backups.map(({ record }) => record), ...tips.map(endOf)];
    const foreign = await log.foreignAmong(ends);
    if (foreign === undefined) return undefined;
    if (foreign.length > 0) return false;
    const path = join(recordsDirectory(this.#path), branchPointRecordName(timeline));
    if (branchPoint?.timeline !== timeline || disk.stat(path) !== undefined) return true;
    try {
      makeDurableDirectory(disk, recordsDirectory(this.#path), DIRECTORY_MODE);
      writeBranchPoint(disk, path, branchPoint, `.${identity.memberId.toString(16)}.tmp`);
    } catch (error) {
      // Only a successful check lets retention free space. The next one writes the record.
      if (!(error instanceof DiskError)) throw error;
    }
    return true;
  }

  async markContradicted(revision: number): Promise<void> {
    const { disk, identity, timeline } = this.#options;
    const records = recordsDirectory(this.#path);
    const own = { timeline: timeline(), memberId: identity.memberId };
    if (markCovering(disk.list(records), own) !== undefined) return;
    makeDurableDirectory(disk, records, DIRECTORY_MODE);
    const text = "a majority has contradicted the keys of this member\n";
    writeSmallFile(disk, join(records, contradictionName({ ...own, revision })), text);
  }

  async isAmbiguous(nowMs: number): Promise<boolean> {
    const { disk, timeline } = this.#options;
    const backups = this.#list().flatMap(({ record, unixMs }) =>
      record === undefined ? [] : { index: 0, ...record, unixMs },
    );
    const spans = new TimelineSpans(backups).addSegments(allSegments(disk, this.#path));
    const records = recordsDirectory(this.#path);
    const names = disk.list(records).filter(isBranchPointRecord);
    const branchPoints = names.flatMap((name) => readBranchPoint(disk, join(records, name)) ?? []);
    return latestMeansOthers(spans.list(branchPoints), timeline(), nowMs);
  }

  async gaps(): Promise<Gap[]> {
    const [{ disk }, timeline] = [this.#options, this.#options.timeline()];
    const bases = backupsOf(disk, this.#path, timeline).map(baseOf);
    const markers = listArchive(disk, snapshotMarkerDirectory(this.#path));
    const segments = segmentsOf(disk, this.#path, timeline);
    // A later marker shows that the archive went on after its last segment.
    const lastStart = segments.at(-1)?.firstIndex ?? Infinity;
    const later = markers.filter(
      (each) => each.timeline === timeline && each.firstIndex > lastStart,
    );
    return gapsOf(bases, [...segments, ...later]).slice(-GAPS_MAX);
  }

  async inspect(): Promise<Inspection> {
    const { disk, config, retention, segmentSizes } = this.#options;
    const timeline = this.#options.timeline();
    const backups = ownBackups(this.#list(), timeline);
    const bases = backups.map(baseOf);
    const newest = bases.reduce((most, { index }) => Math.max(most, index), 0);
    // In this order, a segment that the backup command is moving away is seen in one of the places.
    const pending = listArchive(disk, pendingDirectory(this.#path), timeline);
    const later = segmentsOf(disk, this.#path, timeline).filter((each) => each.lastIndex > newest);
    const segments = [...pending, ...segmentSizes.uncut(disk, later)];
    const movesSegments = disk.stat(movedDirectory(this.#path)) !== undefined;
    const ends = withWindows(
      bases,
      segments.sort((a, b) => a.firstIndex - b.firstIndex),
    ).map(({ window }) => (movesSegments ? Number.MAX_SAFE_INTEGER : window.index));
    return {
      endIndex: ends.reduce((a, b) => Math.max(a, b), 0),
      leavesBackups: config.command === "" || backups.some(({ record }) => !record.isUploadPending),
      hasEvicted: retention.takeEvictions() > 0,
      lacksSpace: retention.lacksSpaceBeside(backups),
    };
  }

  /** Creates the directory if it is missing. */
  #list(): BackupFile[] {
    const { disk } = this.#options;
    disk.makeDirectory(this.#path, DIRECTORY_MODE);
    return listBackups(disk, this.#path);
  }

  /** Includes the cluster's earlier timelines, whose uploads may have been outstanding. */
  async pendingUpload(otherMemberIds: readonly bigint[]): Promise<PendingBackup | undefined> {
    const { disk, identity, config } = this.#options;
    const backup = this.#list().find(
      (file): file is RecordedBackup =>
        file.record?.isUploadPending === true &&
        file.record.clusterId === identity.clusterId &&
        !file.record.isSuperseded &&
        mayUpload(config, file.name) &&
        !otherMemberIds.includes(file.record.memberId),
    );
    return backup && { ...backup, uploadName: uploadName(disk, this.#path, backup) };
  }

  async markUploaded({ name, record }: RecordedBackup): Promise<void> {
    const { disk, identity, logger } = this.#options;
    const path = this.pathOf(name);
    const uploaded = { ...record, isUploadPending: false };
    // The backup command may have moved the file.
    if (disk.stat(path) === undefined) disk.removeTree(recordPath(this.#path, name));
    else writeRecord(disk, this.#path, name, uploaded, identity.memberId);
    logger.log("info", CALLER, "backup command succeeded", { path });
  }

  #removeLeftovers(nowMs: number, isAlone: boolean): void {
    const { disk, identity } = this.#options;
    const isOld = (name: string): boolean => nowMs - (backupTime(name) ?? nowMs) > LEFTOVER_MS;
    for (const file of disk.list(this.#path)) {
      const [, name = "", writer] = UNFINISHED.exec(file) ?? [];
      if (backupTime(name) === undefined) continue;
      const isLeft =
        writer === identity.memberId.toString(16) || (isAlone && !writer) || isOld(name);
      if (isLeft) disk.removeTree(this.pathOf(file));
    }
    const records = recordsDirectory(this.#path);
    for (const file of disk.list(records)) {
      const name = file.replace(/\.json(\.[0-9a-f]+\.tmp)?$/, "");
      if (isOld(name) && !disk.stat(this.pathOf(name))) disk.removeTree(join(records, file));
    }
  }

  makeSpace(bytes: number): Promise<boolean> {
    return this.#options.retention.makeSpace(bytes);
  }

  removeExpired(): Promise<string[]> {
    return this.#options.retention.removeExpired();
  }

  async save(
    source: BackupSource,
    unixMs: number,
    signal: AbortSignal,
  ): Promise<RecordedBackup | undefined> {
    const { disk, identity, config, log } = this.#options;
    const { index, term } = source.snapshot.metadata;
    const fingerprint = (await log.entries([index])).get(index)?.fingerprint;
    const position = { timeline: this.#options.timeline(), term, index, revision: source.revision };
    const isPlain = config.recipients.length === 0;
    const name = isPlain ? backupName(unixMs) : backupNameWith(position, unixMs) + ENCRYPTED_SUFFIX;
    const path = this.pathOf(name);
    const unfinished = this.pathOf(
      `${backupName(unixMs)}.${identity.memberId.toString(16)}.unfinished`,
    );
    await this.#requireSpace(source.sizeBytes + HASH_BYTES);
    const file = disk.open(unfinished, "create", FILE_MODE);
    try {
      const { length, hash } = await this.#write(source, file, signal);
      if (isPlain) file.write(hash, length);
      await file.datasync();
      await this.#verify(file, length, isPlain ? file.read(length, HASH_BYTES) : hash, signal);
      if (disk.stat(path) !== undefined) return undefined;
      const record = {
        ...identity,
        ...position,
        fingerprint,
        bytes: file.size(),
        sha256: Buffer.from(hash).toString("hex"),
        isUploadPending: config.command !== "",
        isSuperseded: false,
      };
      writeRecord(disk, this.#path, name, record, identity.memberId);
      disk.rename(unfinished, path);
      await disk.syncDirectoryAsync(this.#path);
      return { name, unixMs, record };
    } finally {
      file.close();
      disk.removeTree(unfinished);
    }
  }

  async #requireSpace(bytes: number): Promise<void> {
    if (await this.makeSpace(bytes)) return;
    const { disk, timeline, spareBytes } = this.#options;
    throw new Error(
      `${this.#path} lacks ${bytes - spareBytes()} bytes for a backup, after the reserve ` +
        `for the store and the WAL: ${spaceAdvice(disk, this.#path, timeline())}`,
    );
  }

  async #write(source: BackupSource, file: DiskFile, signal: AbortSignal) {
    let checkedAt = 0;
    let syncedAt = 0;
    for (let at = 0; ;) {
      const chunk = await source.next();
      signal.throwIfAborted();
      if (chunk.kind === "end") return { length: at, hash: chunk.hash };
      const { bytes } = chunk;
      if (at - checkedAt >= SPACE_CHECK_BYTES) {
        await this.#requireSpace(Math.max(source.sizeBytes - at, bytes.length));
        checkedAt = at;
      }
      file.write(bytes, at);
      at += bytes.length;
      if (at - syncedAt < UNSYNCED_BYTES_MAX) continue;
      await file.datasync();
      syncedAt = at;
    }
  }

  async #verify(
    file: DiskFile,
    end: number,
    expected: Uint8Array,
    signal: AbortSignal,
  ): Promise<void> {
    const { digest, timers, progress } = this.#options;
    const hash = digest();
    for (let at = 0; at < end; at += READ_BYTES) {
      hash.update(file.read(at, Math.min(READ_BYTES, end - at)));
      progress();
      await nextTurn(timers);
      signal.throwIfAborted();
    }
    if (Buffer.compare(hash.finish(), expected) === 0) return;
    throw new Error(`${file.path} does not match its hash when it is read back: check the disk`);
  }
}

function baseOf({ record, unixMs }: RecordedBackup) {
  return { index: 0, ...record, unixMs };
}
