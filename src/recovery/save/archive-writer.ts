// SPDX-License-Identifier: Apache-2.0
//
// Writes a member's archive: its committed entries, in segments that a restore replays onto a backup.
//
// The archive's volume may be slow, full or hung, and must not delay the member. So the member keeps no
// entries for it, and only sends *time marks*: the index that it had applied at a time. This writer runs
// in the backup process, and reads the entries up to the last mark from the WAL. After a failure it reads
// on from where it stopped, for as long as the WAL has those entries.
//
// For example, the last segment ends at entry 500, and the volume is full until the member is at 900. If
// the WAL still has 501, the next segments continue the chain. If it now begins at 700, the archive has a
// gap: `chainStart` becomes 700, and these segments are usable only with a backup from after the gap.

import { randomUUID } from "node:crypto";
import { basename, join } from "node:path";
import { setImmediate } from "node:timers/promises";
import type { CreateDigest } from "../../base/contracts/digest.ts";
import type { Disk } from "../../base/contracts/disk.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { makeDurableDirectory } from "../../base/durable-directory.ts";
import { DIRECTORY_MODE, FILE_MODE } from "../../base/file-modes.ts";
import {
  chainStart,
  clusterOf,
  encodeSegment,
  fingerprintOf,
  isRecordedTerm,
  type TimelineId,
  type TimeMark,
  TimeMarks,
} from "../../core/archive/index.ts";
import type { Entry } from "../../core/raft/index.ts";
import { WalTail } from "../../core/wal/index.ts";
import type { Identity } from "../../member/index.ts";
import type { BackupConfig } from "../files/index.ts";
import {
  archiveDirectory,
  archiveSegmentName,
  ENCRYPTED_SUFFIX,
  listArchive,
  type SegmentFile,
  snapshotMarkerDirectory,
  withChangeDigest,
} from "../files/index.ts";
import { mayUpload, movedDirectory, pendingDirectory, spaceAdvice } from "./own-files.ts";
import type { Retention } from "./retention.ts";
import { isSealed, readKeyFile, storedFingerprint, unsealed } from "./sealed-entries.ts";
import type { SegmentSizes } from "./segment-sizes.ts";
import type { PendingUpload } from "./uploads.ts";

const CALLER = "save/archive-writer.ts";
/** A segment is built in memory; one entry may exceed this. */
const SEGMENT_BYTES_MAX = 8 * 1024 * 1024;

export interface ArchiveWriterOptions {
  readonly config: BackupConfig;
  readonly identity: Identity;
  readonly walDirectory: string;
  readonly timeline: () => TimelineId;
  readonly retention: Pick<Retention, "makeSpaceForSegment">;
  readonly segmentSizes: Pick<SegmentSizes, "wrote">;
  readonly encrypt: (bytes: Uint8Array) => AsyncIterable<Uint8Array>;
  readonly digest: CreateDigest;
  readonly disk: Disk;
  readonly logger: Logger;
}

/** Copies a member's committed entries from its WAL into segments. Blocks on the disk. */
export class ArchiveWriter {
  /** The first entry of the unbroken run of segments that is being continued; 0 before there is one. */
  chainStart = 0;
  gaps = 0;
  segments = 0;
  /** Whether the next segment fits only after another backup, which makes the earlier ones deletable. */
  awaitsBackup = false;
  readonly #options: ArchiveWriterOptions;
  readonly #path: string;
  readonly #pendingPath: string;
  readonly #movedPath: string;
  /** Unique, since a process that was waiting for a hung volume may outlive its member. */
  readonly #unfinishedPath: string;
  readonly #marks = new TimeMarks();
  #tail: WalTail | undefined;
  #last: Pick<SegmentFile, "lastIndex" | "fingerprint"> | undefined;
  /** Read from the WAL, but not yet in a segment. */
  #entries: readonly Entry[] = [];
  /** The timeline of the segment `#last`. */
  #timeline: TimelineId | undefined;

  constructor(options: ArchiveWriterOptions) {
    this.#options = options;
    this.#path = archiveDirectory(options.config.directory);
    this.#pendingPath = pendingDirectory(options.config.directory);
    this.#movedPath = movedDirectory(options.config.directory);
    const member = options.identity.memberId.toString(16);
    this.#unfinishedPath = join(this.#path, `${member}.${randomUUID()}.unfinished`);
  }

  mark(mark: TimeMark): void {
    this.#marks.add(mark);
  }

  /** When the oldest entry that is not archived was applied; undefined if there is none. */
  get waitingSinceMs(): number | undefined {
    return this.#marks.all.find(({ index }) => index > this.chainEnd)?.unixMs;
  }

  /** The last entry that is archived; 0 for none. */
  get chainEnd(): number {
    return this.#last?.lastIndex ?? 0;
  }

  /** Whether the writer has found its position. Before that, it is unknown which pending uploads a crash has left. */
  get hasResumed(): boolean {
    return this.#tail !== undefined;
  }

  /** Whether the WAL grows so fast that waiting for the interval could lose entries to its purge. */
  get isUrgent(): boolean {
    return (this.#tail?.filesBehind ?? 0) > 1;
  }

  /** Archives all marked entries. After a failure, the next call continues. */
  async write(): Promise<void> {
    const { disk } = this.#options;
    makeDurableDirectory(disk, this.#pendingPath, DIRECTORY_MODE);
    if (this.#marks.lastIndex === 0) return;
    const timeline = this.#options.timeline();
    if (timeline !== this.#timeline) {
      this.#timeline = timeline;
      this.#last = undefined;
      this.chainStart = 0;
    }
    this.#tail ??= this.#resume();
    for (;;) {
      if (this.#entries.length === 0)
        this.#entries = this.#tail.read(this.#marks.lastIndex, SEGMENT_BYTES_MAX);
      if (this.#entries.length === 0) return this.#passSnapshot(timeline, this.#tail.snapshotIndex);
      this.#entries = this.#readable(this.#entries);
      const [first, last] = [this.#entries[0], this.#entries.at(-1)];
      if (first !== undefined && last !== undefined)
        await this.#writeSegment(timeline, first, last);
      this.#entries = [];
      // The process also serves backups, and must notice that its member has exited.
      await setImmediate();
    }
  }

  /** The entries after the last one whose key is forgotten, as when its segment was deleted since. */
  #readable(entries: readonly Entry[]): readonly Entry[] {
    if (!entries.some(isSealed)) return entries;
    const key = readKeyFile(this.#options.disk, this.#options.walDirectory)?.key;
    const opened = entries.map((entry) => unsealed(entry, key));
    return opened.slice(opened.lastIndexOf(undefined) + 1).filter((entry) => entry !== undefined);
  }

  /** Ends the chain at a Raft snapshot. In an idle cluster, no later entry would reveal the gap. */
  #passSnapshot(timeline: TimelineId, index: number): void {
    const mark = this.#marks.all.find((each) => each.index === index);
    if (mark === undefined) return;
    const { config, identity } = this.#options;
    const directory = snapshotMarkerDirectory(config.directory);
    const isMarked = (each: SegmentFile) => each.timeline === timeline && each.lastIndex === index;
    if (!this.#own(directory).some(isMarked)) {
      const position = { firstIndex: index + 1, lastIndex: index, fingerprint: 0 };
      const name = archiveSegmentName({ ...mark, ...identity, ...position, timeline });
      this.#replaceMarker(directory, name);
      if (this.#last !== undefined) this.#gap(this.#last.lastIndex);
    }
    this.#last = undefined;
    this.chainStart = index + 1;
    this.#marks.take(index);
  }

  /** Continues after this member's last segment if the WAL has the same entry, else starts now. */
  #resume(): WalTail {
    const { disk, walDirectory, config } = this.#options;
    this.#removeUnfinished();
    const own = this.#own(this.#path, this.#timeline);
    const written = [...this.#own(this.#movedPath, this.#timeline), ...own];
    const last = written.sort((a, b) => a.lastIndex - b.lastIndex || a.unixMs - b.unixMs).at(-1);
    if (last !== undefined) {
      const tail = new WalTail(disk, walDirectory, last.lastIndex);
      const [entry] = tail.read(last.lastIndex, 1);
      if (entry?.index === last.lastIndex && storedFingerprint(entry) === last.fingerprint) {
        this.#last = last;
        // The uploaded files need a backup after the last segment that stays on the machine.
        const uploadable = own.filter(({ path }) => mayUpload(config, path));
        this.chainStart = mayUpload(config, last.path)
          ? chainStart(last, uploadable)
          : last.lastIndex + 1;
        return tail;
      }
      this.#gap(last.lastIndex);
    }
    return new WalTail(disk, walDirectory, this.#marks.all[0]?.index ?? 1);
  }

  /** Deletes what this member's earlier processes have left. */
  #removeUnfinished(): void {
    const { disk, identity } = this.#options;
    const prefix = `${identity.memberId.toString(16)}.`;
    for (const name of disk.list(this.#path)) {
      if (name.startsWith(prefix) && name.endsWith(".unfinished"))
        disk.removeTree(join(this.#path, name));
    }
  }

  #gap(lastIndex: number): void {
    this.gaps++;
    const text = "the WAL does not continue the archive; starting a new chain";
    this.#options.logger.log("warn", CALLER, text, { "last-archived-index": lastIndex });
  }

  async #writeSegment(timeline: TimelineId, first: Entry, last: Entry): Promise<void> {
    const { identity, digest } = this.#options;
    const all = this.#marks.all;
    const end = all.find(({ index }) => index >= last.index);
    const segment = {
      timeline,
      memberId: identity.memberId,
      unixMs: end?.unixMs ?? 0,
      firstIndex: first.index,
      lastIndex: last.index,
      revision: end?.index === last.index ? end.revision : 0,
      fingerprint: fingerprintOf(last),
    };
    const before = this.#last;
    const isLinked = before?.lastIndex === first.index - 1;
    const body = {
      previous: isLinked ? before.fingerprint : 0,
      marks: all.filter(({ index }) => index >= first.index && index <= last.index),
      ...(isRecordedTerm(first.term)
        ? withChangeDigest(this.#entries, digest)
        : { entries: this.#entries }),
    };
    const name = archiveSegmentName(segment);
    await this.#store(name, encodeSegment(name, body, digest));
    if (!isLinked) this.chainStart = first.index;
    if (!isLinked && before !== undefined) this.#gap(before.lastIndex);
    this.#last = segment;
    this.segments++;
    this.#marks.take(last.index);
  }

  async #store(plainName: string, bytes: Uint8Array): Promise<void> {
    const { disk, config, retention, segmentSizes, encrypt, timeline } = this.#options;
    const space = await retention.makeSpaceForSegment(bytes.length);
    this.awaitsBackup = space === "afterBackup";
    if (space !== "fits") {
      throw new Error(
        `${this.#path} lacks space for ${bytes.length} bytes, after the reserve for the store, the ` +
          `WAL and the next backup: ${spaceAdvice(disk, config.directory, timeline())}`,
      );
    }
    const isPlain = config.recipients.length === 0;
    const name = isPlain ? plainName : plainName + ENCRYPTED_SUFFIX;
    const unfinished = this.#unfinishedPath;
    const file = disk.open(unfinished, "create", FILE_MODE);
    try {
      let at = 0;
      for await (const chunk of isPlain ? [bytes] : encrypt(bytes)) {
        file.write(chunk, at);
        at += chunk.length;
      }
      file.datasyncNow();
      if (config.command !== "") {
        disk.open(join(this.#pendingPath, name), "create", FILE_MODE).close();
        disk.syncDirectory(this.#pendingPath);
      }
      disk.rename(unfinished, join(this.#path, name));
      segmentSizes.wrote(join(this.#path, name), at);
      disk.syncDirectory(this.#path);
    } finally {
      file.close();
      disk.removeTree(unfinished);
    }
  }

  /** By default of all timelines of the cluster, whose uploads may have been outstanding. */
  #listed(path: string, only?: TimelineId): SegmentFile[] {
    const { disk, identity } = this.#options;
    return listArchive(disk, path, only).filter(
      ({ timeline }) => clusterOf(timeline) === identity.clusterId,
    );
  }

  #own(path: string, only?: TimelineId): SegmentFile[] {
    const { identity } = this.#options;
    return this.#listed(path, only).filter(({ memberId }) => memberId === identity.memberId);
  }

  /** Creates an empty file, and deletes this member's earlier ones in that directory. */
  #replaceMarker(directory: string, name: string): void {
    const { disk } = this.#options;
    makeDurableDirectory(disk, directory, DIRECTORY_MODE);
    const earlier = this.#own(directory).filter(({ path }) => basename(path) !== name);
    disk.open(join(directory, name), "create", FILE_MODE).close();
    disk.syncDirectory(directory);
    for (const { path } of earlier) disk.removeTree(path);
  }

  /** The oldest segment that awaits its upload, among those of the given writers. */
  pendingUpload(isResponsibleFor: (memberId: bigint) => boolean): PendingUpload | undefined {
    const { disk, identity, config } = this.#options;
    for (const pending of this.#listed(this.#pendingPath)) {
      const { path: marker, timeline, memberId, lastIndex } = pending;
      if (!isResponsibleFor(memberId) || !mayUpload(config, marker)) continue;
      const path = join(this.#path, basename(marker));
      const isOwn = memberId === identity.memberId && timeline === this.#timeline;
      const done = (): void => {
        // Without the name, a restart would not know where to continue.
        if (isOwn && disk.stat(path) === undefined)
          this.#replaceMarker(this.#movedPath, basename(path));
        disk.removeTree(marker);
      };
      if (disk.stat(path) !== undefined) return { path, name: basename(path), done };
      // A crash came before the rename, or after a command that moves the file.
      if (!isOwn || lastIndex <= (this.#last?.lastIndex ?? 0)) disk.removeTree(marker);
    }
    return undefined;
  }
}
