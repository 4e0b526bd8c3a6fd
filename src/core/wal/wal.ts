// SPDX-License-Identifier: Apache-2.0

import type { CommitOptions, Disk, DiskFile } from "../../base/contracts/disk.ts";
import { invariant, testInvariants } from "../../base/invariant.ts";
import { type ConfState, type Entry, type HardState, isEmptyHardState } from "../raft/index.ts";
import { createLog, type WalCreateOptions, type WalOptions, type WalState } from "./creation.ts";
import { SegmentDecoder } from "./decoder.ts";
import { RecordEncoder } from "./encoder.ts";
import { FIX_FAILED, WalError } from "./errors.ts";
import { SEGMENT_BYTES, type SegmentName, type SnapshotMark, segmentName } from "./format.ts";
import { type AcceptLog, collectRepairing, openEnd } from "./opening.ts";
import type { WalRepair } from "./repair.ts";
import { type PreparedSegment, SegmentPreparer } from "./segment-preparer.ts";
import { listSegments } from "./segments.ts";
import { lostRecordsError, readSyncedEnd, removeSyncedEnd, SyncedEnd } from "./synced-end.ts";

const STEP_BYTES = 1 << 20;

/**
 * Batches above this size get no zeros ahead of them. Zeros double the bytes that a batch writes,
 * and save its sync a commit of the file system's journal, which has about this size on ext4.
 */
const LARGE_BATCH_BYTES = 16 * 1024;
/**
 * The size of batches is averaged over this many. Otherwise one small batch would write zeros that
 * the following large batches overwrite.
 */
const BATCHES_AVERAGED = 16;
const FRAME_ALIGNMENT = 8;
/** Zeros written at once ahead of the records, in a segment that was not prepared. */
const FILL_AHEAD_BYTES = 256 << 10;

export interface WalOpenOptions extends WalOptions {
  /** Entries up to here are already applied: a WAL without them is refused, not repaired. */
  readonly heldIndex?: number;
  readonly accept?: AcceptLog;
}

export interface OpenedWal {
  readonly wal: Wal;
  readonly metadata: Uint8Array;
  readonly hardState: HardState;
  /** The WAL after the snapshot, without gaps; includes entries beyond `hardState.commit`. */
  readonly entries: readonly Entry[];
  /** The torn records that were cut off after a crash. */
  readonly repaired: WalRepair | undefined;
}

/** What `commit` has done. */
export interface Committed {
  readonly bytes: number;
  /** The time of the write without the sync, in milliseconds. */
  readonly writeMs: number;
}

export interface AppendResult {
  /** Entries, term or vote are new: they count only after a sync. */
  readonly mustSync: boolean;
  readonly bytes: number;
}

const NOTHING_APPENDED: AppendResult = { mustSync: false, bytes: 0 };

/**
 * The WAL, open for appending. `append` and `saveSnapshot` write to the system's cache; `sync`
 * makes durable everything written before its call. A failed write or sync makes the WAL unusable:
 * every later call throws the same cause, since the contents of the disk are unknown.
 */
export class Wal {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #segmentBytes: number;
  readonly #locksSegments: boolean;
  readonly #metadata: Uint8Array;
  readonly #encoder: RecordEncoder;
  readonly #preparer: SegmentPreparer;
  readonly #syncedEnd: SyncedEnd | undefined;
  /** All segments on disk, oldest first; the last one is written to. */
  readonly #segments: SegmentName[];
  #hardState: HardState;
  #lastIndex: number;
  #file: DiskFile;
  #offset: number;
  /** Up to here the file's blocks are allocated, so that overwriting them syncs fast. */
  #filledBytes: number;
  /** The moving average of the batches that `commit` has synced. */
  #averageBatchBytes = 0;
  /** The first segment that must be kept; older ones may be purged. */
  #heldSequence: number;
  /**
   * A removal may not be on disk yet, even one of an earlier run. The next one waits for it: a
   * crash that undid only the older of the two would leave a gap between the segments.
   */
  #owesDirectorySync = true;
  #cutting: Promise<void> | undefined;
  #syncsInFlight = 0;
  #failure: WalError | undefined;

  private constructor(disk: Disk, directory: string, state: WalState, options: WalOptions) {
    this.#disk = disk;
    this.#directory = directory;
    this.#segmentBytes = options.segmentBytes ?? SEGMENT_BYTES;
    this.#metadata = state.metadata;
    this.#hardState = state.hardState;
    this.#lastIndex = state.lastIndex;
    this.#segments = [...listSegments(disk, directory)];
    this.#heldSequence = state.segments[0]?.sequence ?? 0;
    this.#file = state.file;
    this.#locksSegments = options.locksSegments === true;
    if (this.#locksSegments) state.file.lock?.();
    this.#offset = state.offset;
    this.#filledBytes = state.offset;
    this.#encoder = new RecordEncoder(state.crc);
    this.#preparer = new SegmentPreparer(disk, directory, this.#segmentBytes);
    if (options.recordsSyncedEnd !== true) removeSyncedEnd(disk, directory);
    else this.#syncedEnd = new SyncedEnd(disk, directory, this.#sequence, state.offset);
  }

  /** The number of the segment that is written to. */
  get #sequence(): number {
    return this.#segments.at(-1)?.sequence ?? 0;
  }

  /** The size of the segments that the next start has to read, when they are full. */
  get heldBytes(): number {
    const newest = this.#segments.at(-1)?.sequence ?? this.#heldSequence;
    return (newest - this.#heldSequence + 1) * this.#segmentBytes;
  }

  /** Verifies the segments that the next start has to read, in steps. Needs `recordsSyncedEnd`. */
  scrub(): Generator<void> {
    return scrubWal(this.#disk, this.#directory, this.#heldSequence);
  }

  /** Whether the directory has a WAL. */
  static exists(disk: Disk, directory: string): boolean {
    return listSegments(disk, directory).length > 0;
  }

  /**
   * Creates a new log in `directory`, whose parent must exist. It is built under another name and
   * renamed, so that a crash leaves either a complete log with its first records, or none. Durable
   * when this returns.
   */
  static create(
    disk: Disk,
    directory: string,
    metadata: Uint8Array,
    options: WalCreateOptions = {},
  ): Wal {
    return new Wal(disk, directory, createLog(disk, directory, metadata, options), options);
  }

  /**
   * Opens the WAL after the snapshot `start`, which must have a record in it; index 0, term 0 is
   * its beginning. Cuts off a torn last record, once, unless committed entries are lost with it.
   * Throws a `WalError` for that and for any other corruption.
   */
  static open(
    disk: Disk,
    directory: string,
    start: SnapshotMark,
    options: WalOpenOptions = {},
  ): OpenedWal {
    const { heldIndex = 0, accept = () => {} } = options;
    const known = { heldIndex, accept };
    const { log, end, repaired } = collectRepairing(disk, directory, start, known);
    const { hardState, entries, lastIndex, metadata } = log;
    if (metadata === undefined) {
      const text = { problem: "the WAL has no metadata", fix: "check the data directory" };
      throw new WalError("inconsistent", { file: directory }, text);
    }
    const file = openEnd(disk, directory, end, options.segmentBytes ?? SEGMENT_BYTES);
    const state = { metadata, hardState, lastIndex, file, ...end };
    const wal = new Wal(disk, directory, state, options);
    if (end.offset === 0) wal.#beginSegment();
    return { wal, metadata, hardState, entries, repaired };
  }

  /**
   * Writes entries, then the hard state unless it is absent or empty. Entries may replace earlier
   * ones from their first index on. Keeps no reference to the arguments. Throws if the disk fails.
   */
  append(hardState: HardState | undefined, entries: readonly Entry[]): AppendResult {
    this.#assertUsable();
    const mustSync = this.#encode(hardState, entries);
    if (mustSync === undefined) return NOTHING_APPENDED;
    this.#writeBatch();
    return { mustSync, bytes: this.#encoder.length };
  }

  /**
   * Appends and, if `isDurable`, syncs in a separate thread. It must not be called while another
   * `commit` or `sync` is in flight. It returns the result directly if the work took at most
   * `patienceMs`, and otherwise a promise.
   */
  commit(
    hardState: HardState | undefined,
    entries: readonly Entry[],
    { isDurable, patienceMs, synced }: Omit<CommitOptions, "zeros" | "receipt">,
  ): Committed | Promise<Committed> {
    this.#assertUsable();
    if (testInvariants.areChecked) {
      invariant(this.#syncsInFlight === 0, "a commit overlaps no other commit or sync");
      const follows = ({ index }: Entry, at: number): boolean =>
        index <= (entries[at - 1]?.index ?? this.#lastIndex) + 1;
      invariant(entries.every(follows), "the WAL's entries have no gap");
    }
    this.#encode(hardState, entries);
    const batch = this.#encoder.view();
    const bytes = batch.length;
    invariant(bytes % FRAME_ALIGNMENT === 0, "frames are aligned");
    const position = this.#offset;
    this.#offset += bytes;
    if (isDurable) this.#averageBatchBytes += (bytes - this.#averageBatchBytes) / BATCHES_AVERAGED;
    const isLarge = this.#averageBatchBytes >= LARGE_BATCH_BYTES;
    if (isLarge) this.#preparer.skip(bytes);
    const zeros = this.#offset > this.#filledBytes && !isLarge ? this.#zerosAhead() : 0;
    const receipt = isDurable ? this.#syncedEnd?.receipt(this.#sequence, this.#offset) : undefined;
    this.#syncsInFlight++;
    try {
      const options = { zeros, isDurable, patienceMs, synced, receipt };
      const written = this.#file.commit(batch, position, options);
      if (typeof written !== "number" || this.#offset >= this.#segmentBytes) {
        return this.#committed(written, bytes);
      }
      this.#preparer.advance(this.#offset);
      this.#syncsInFlight--;
      return { bytes, writeMs: written };
    } catch (error) {
      this.#syncsInFlight--;
      throw this.#fail(error);
    }
  }

  /** Waits for a commit that takes longer, and begins a new segment if the current one is full. */
  async #committed(written: number | Promise<number>, bytes: number): Promise<Committed> {
    try {
      const writeMs = await written;
      this.#assertUsable();
      if (this.#offset >= this.#segmentBytes) await this.#cutAside();
      // Not before the write has ended: this creates a file, which blocks on a disk that hangs.
      else this.#preparer.advance(this.#offset);
      this.#assertUsable();
      return { bytes, writeMs };
    } catch (error) {
      throw this.#fail(error);
    } finally {
      this.#syncsInFlight--;
    }
  }

  /** Encodes records; undefined if there are none, else whether they count only after a sync. */
  #encode(hardState: HardState | undefined, entries: readonly Entry[]): boolean | undefined {
    const isStateNew = hardState !== undefined && !isEmptyHardState(hardState);
    const encoder = this.#encoder;
    encoder.reset();
    if (!isStateNew && entries.length === 0) return undefined;
    for (const entry of entries) encoder.entry(entry);
    const last = entries.at(-1);
    if (last !== undefined) this.#lastIndex = last.index;
    let mustSync = entries.length > 0;
    if (isStateNew) {
      encoder.state(hardState);
      const { term, vote } = this.#hardState;
      mustSync ||= hardState.term !== term || hardState.vote !== vote;
      this.#hardState = hardState;
    }
    return mustSync;
  }

  /** Records that a snapshot file exists and is durable. Counts after the next sync. */
  saveSnapshot(index: number, term: number, confState: ConfState): void {
    this.#assertUsable();
    this.#encoder.reset();
    this.#encoder.snapshot(index, term, confState);
    if (index > this.#lastIndex) this.#lastIndex = index;
    this.#writeBatch();
  }

  /**
   * Makes durable everything written before this call, and starts a new segment if the current one
   * is full. Several may be in flight.
   */
  async sync(): Promise<void> {
    this.#assertUsable();
    this.#syncsInFlight++;
    try {
      while (this.#cutting !== undefined) await this.#cutting;
      this.#assertUsable();
      if (this.#offset >= this.#segmentBytes) await this.#cutAside();
      else await this.#file.datasync();
      this.#assertUsable();
    } catch (error) {
      throw this.#fail(error);
    } finally {
      this.#syncsInFlight--;
    }
  }

  /** A blocking `sync`. Do not call it while another one is in flight. */
  syncNow(): void {
    this.#assertUsable();
    invariant(this.#syncsInFlight === 0, "syncNow while a sync is in flight");
    try {
      if (this.#offset >= this.#segmentBytes) this.#cutNow();
      else this.#file.datasyncNow();
    } catch (error) {
      throw this.#fail(error);
    }
  }

  /**
   * A snapshot at `index` is durable: segments entirely before it are no longer needed. The last
   * segment whose first index is below `index`, and all later ones, are kept.
   */
  releaseTo(index: number): void {
    const keep = this.#segments.findLast((segment) => segment.index < index);
    if (keep !== undefined && keep.sequence > this.#heldSequence)
      this.#heldSequence = keep.sequence;
  }

  /**
   * Deletes the oldest released segments while there are more than `countMax` in all, blocking; a
   * `countMax` of 0 keeps everything. Returns the names of the deleted ones.
   */
  purge(countMax: number): string[] {
    const removed: string[] = [];
    for (;;) {
      const oldest = this.#purgeable(countMax);
      if (oldest === undefined) return removed;
      if (this.#owesDirectorySync) this.#disk.syncDirectory(this.#directory);
      this.#disk.removeFile(`${this.#directory}/${oldest.name}`);
      this.#owesDirectorySync = true;
      this.#segments.shift();
      removed.push(oldest.name);
    }
  }

  /** Like `purge`, in the background and at most one segment; not while another one is being deleted. */
  async purgeAside(countMax: number): Promise<string[]> {
    const oldest = this.#purgeable(countMax);
    if (oldest === undefined) return [];
    if (this.#owesDirectorySync) await this.#disk.syncDirectoryAsync(this.#directory);
    this.#owesDirectorySync = true;
    await this.#disk.removeFileAsync(`${this.#directory}/${oldest.name}`);
    this.#segments.shift();
    return [oldest.name];
  }

  /** The oldest segment, if there are more than `countMax` and it is released. */
  #purgeable(countMax: number): SegmentName | undefined {
    const [oldest] = this.#segments;
    const isSurplus = countMax > 0 && this.#segments.length > countMax;
    if (!isSurplus || oldest === undefined) return undefined;
    invariant(this.#heldSequence <= this.#sequence, "the segment that is written to is held");
    return oldest.sequence < this.#heldSequence ? oldest : undefined;
  }

  /** Syncs all writes, unless the WAL has failed, and closes. Not while a sync runs. */
  close(): void {
    if (this.#failure?.cause === CLOSED) return;
    try {
      if (this.#failure === undefined) this.syncNow();
    } finally {
      this.#failure = this.#unusable("it is closed", CLOSED);
      this.#preparer.discard();
      this.#syncedEnd?.close();
      this.#file.close();
    }
  }

  #writeBatch(): void {
    const batch = this.#encoder.view();
    try {
      this.#file.write(batch, this.#offset);
    } catch (error) {
      throw this.#fail(error);
    }
    this.#offset += batch.length;
    if (this.#offset > this.#filledBytes) this.#fillAhead();
    this.#preparer.advance(this.#offset);
  }

  /** How many zeros to write behind the last record, in a segment that was not prepared. */
  #zerosAhead(): number {
    const end = Math.min(this.#offset + FILL_AHEAD_BYTES, this.#segmentBytes);
    this.#filledBytes = Math.max(end, this.#offset);
    return this.#filledBytes - this.#offset;
  }

  /** Allocates blocks of zeros for the next records. */
  #fillAhead(): void {
    const zeros = this.#zerosAhead();
    if (zeros === 0) return;
    try {
      this.#file.write(ZEROS.subarray(0, zeros), this.#offset);
    } catch {
      // This only makes later syncs slower. If the disk is full, the next record reports it.
      this.#filledBytes = Number.MAX_SAFE_INTEGER;
    }
  }

  async #cutAside(): Promise<void> {
    if (testInvariants.areChecked)
      invariant(this.#cutting === undefined, "one segment begins at a time");
    let finish: () => void = () => {};
    this.#cutting = new Promise((resolve) => {
      finish = resolve;
    });
    try {
      await this.#preparer.hold();
      this.#assertUsable();
      const { old, next, path } = this.#switchSegment();
      await Promise.all([old.datasync(), next.datasync()]);
      this.#assertUsable();
      this.#disk.rename(path, this.#lastPath());
      await this.#disk.syncDirectoryAsync(this.#directory);
      old.close();
    } catch (error) {
      throw this.#fail(error);
    } finally {
      this.#cutting = undefined;
      finish();
    }
  }

  #cutNow(): void {
    // A file that is being filled right now cannot be waited for here: start without it.
    if (this.#preparer.isBusy) this.#preparer.discard();
    const { old, next, path } = this.#switchSegment();
    old.datasyncNow();
    next.datasyncNow();
    this.#disk.rename(path, this.#lastPath());
    this.#disk.syncDirectory(this.#directory);
    old.close();
  }

  /**
   * Ends the current segment at its used length and begins the next one, still under its temporary
   * name. New records go there; they cannot be acknowledged before the rename, because their sync
   * waits for it.
   */
  #switchSegment(): { old: DiskFile; next: DiskFile; path: string } {
    if (testInvariants.areChecked)
      invariant(this.#offset >= this.#segmentBytes, "only a full segment ends");
    const old = this.#file;
    old.truncate(this.#offset);
    const { file: next, path, filledBytes }: PreparedSegment = this.#preparer.take();
    const sequence = this.#sequence + 1;
    const index = this.#lastIndex + 1;
    this.#segments.push({ name: segmentName(sequence, index), sequence, index });
    this.#file = next;
    if (this.#locksSegments) next.lock?.();
    this.#filledBytes = filledBytes;
    this.#beginSegment();
    return { old, next, path };
  }

  /** Writes the opening records of every segment but the first. */
  #beginSegment(): void {
    const encoder = this.#encoder;
    encoder.reset();
    encoder.crc();
    encoder.metadata(this.#metadata);
    if (!isEmptyHardState(this.#hardState)) encoder.state(this.#hardState);
    this.#file.write(encoder.view(), 0);
    this.#offset = encoder.length;
    this.#filledBytes = Math.max(this.#filledBytes, encoder.length);
  }

  #lastPath(): string {
    return `${this.#directory}/${this.#segments.at(-1)?.name}`;
  }

  #assertUsable(): void {
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** Remembers the first failure and returns the error that every later call throws too. */
  #fail(error: unknown): WalError {
    this.#failure ??= this.#unusable("a write or a sync failed", error);
    return this.#failure;
  }

  #unusable(problem: string, cause: unknown): WalError {
    const text = { problem: `${problem}: ${String(cause)}`, fix: FIX_FAILED };
    return new WalError("unusable", { file: this.#lastPath() }, text, { cause });
  }
}

const ZEROS = new Uint8Array(FILL_AHEAD_BYTES);
const CLOSED = "closed";

/**
 * Verifies a WAL that is being written, from the segment `firstSequence` up to its recorded synced
 * end. Yields after each megabyte. Throws a `WalError` at corruption.
 */
function* scrubWal(disk: Disk, directory: string, firstSequence: number): Generator<void> {
  const synced = readSyncedEnd(disk, directory);
  if (synced === undefined) return;
  let crc = 0;
  for (const { sequence, name } of listSegments(disk, directory)) {
    if (sequence < firstSequence || sequence > synced.sequence) continue;
    using file = disk.open(`${directory}/${name}`, "read");
    const decoder = new SegmentDecoder(file, { crc, isLast: false });
    const isLast = sequence === synced.sequence;
    const end = isLast ? synced.offset : Number.POSITIVE_INFINITY;
    for (let stepStart = 0; decoder.offset < end && decoder.next() !== undefined;) {
      if (decoder.offset - stepStart < STEP_BYTES) continue;
      stepStart = decoder.offset;
      yield;
    }
    if (isLast && decoder.offset < end) throw lostRecordsError(file.path, decoder.offset, synced);
    crc = decoder.crc;
  }
}
