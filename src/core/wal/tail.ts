// SPDX-License-Identifier: Apache-2.0

import type { Disk } from "../../base/contracts/disk.ts";
import { Fifo } from "../../base/fifo.ts";
import type { Entry } from "../raft/index.ts";
import { type DecoderPosition, SegmentDecoder } from "./decoder.ts";
import { WalError } from "./errors.ts";
import { RecordType, type SegmentName } from "./format.ts";
import { type RecordTaker, takeRecord } from "./record-data.ts";
import { listSegments } from "./segments.ts";

/** An entry's memory besides its data. */
const ENTRY_BYTES = 128;

/**
 * Follows the committed entries of a WAL that a member is writing. Entries are skipped only if the
 * WAL lacks them: after a purge, a snapshot from the leader, or corruption.
 */
export class WalTail {
  readonly #disk: Disk;
  readonly #directory: string;
  /** Entries below this one are known to be committed, or not wanted. */
  #next: number;
  readonly #committed = new Fifo<Entry>();
  #committedBytes = 0;
  /** A later record may still replace these. */
  #uncommitted: Entry[] = [];
  #snapshotIndex = 0;
  #position: (DecoderPosition & { readonly sequence: number }) | undefined;

  constructor(disk: Disk, directory: string, firstIndex: number) {
    this.#disk = disk;
    this.#directory = directory;
    this.#next = firstIndex;
  }

  /** The index of a snapshot from the leader after which no entry has been read; 0 for none. */
  get snapshotIndex(): number {
    return this.#snapshotIndex >= this.#next ? this.#snapshotIndex : 0;
  }

  /** How many WAL files have been started since the one that is being read. */
  get filesBehind(): number {
    const files = listSegments(this.#disk, this.#directory);
    return (files.at(-1)?.sequence ?? 0) - (this.#fileAmong(files)?.sequence ?? 0);
  }

  /**
   * The next consecutive entries up to `appliedIndex`, of about `bytesMax` at most. The member must
   * have applied and stored that entry before this call: then its last version in the WAL is the committed one.
   */
  read(appliedIndex: number, bytesMax: number): Entry[] {
    const wantsMore = (): boolean => this.#next <= appliedIndex && this.#committedBytes < bytesMax;
    while (wantsMore() && this.#readFile(appliedIndex, wantsMore));
    const entries: Entry[] = [];
    for (let bytes = 0; bytes < bytesMax;) {
      const entry = this.#committed.first;
      if (entry === undefined || entry.index > appliedIndex) break;
      if (entry.index !== (entries[0] ?? entry).index + entries.length) break;
      this.#committed.shift();
      entries.push(entry);
      bytes += entry.data.length + ENTRY_BYTES;
      this.#committedBytes -= entry.data.length + ENTRY_BYTES;
    }
    return entries;
  }

  #fileAmong(files: readonly SegmentName[]): SegmentName | undefined {
    const position = this.#position;
    if (position !== undefined) return files.find(({ sequence }) => sequence >= position.sequence);
    return files.findLast(({ index }) => index <= this.#next) ?? files[0];
  }

  /** Continues in one file; true if it is finished and another follows. */
  #readFile(appliedIndex: number, wantsMore: () => boolean): boolean {
    // Listed first: a file that has a successor by now is complete.
    const files = listSegments(this.#disk, this.#directory);
    const current = this.#fileAmong(files);
    if (current === undefined) return false;
    const { sequence, name } = current;
    const isLast = current === files.at(-1);
    if (this.#position?.sequence !== sequence) this.#skipTo(sequence);
    using file = this.#disk.open(`${this.#directory}/${name}`, "read");
    const decoder = new SegmentDecoder(file, { crc: 0, ...this.#position, isLast });
    const outcome = this.#decode(decoder, wantsMore);
    const { crc, offset } = decoder;
    this.#position = { sequence, crc, offset };
    if (outcome === "enough") return false;
    // In the last file, an invalid record is usually one that is being written.
    if (isLast && outcome === "end") this.#commit(appliedIndex);
    if (isLast) return false;
    if (outcome === "end") this.#position = { sequence: sequence + 1, crc, offset: 0 };
    else this.#skipTo(sequence + 1);
    return true;
  }

  /** The unread records may have replaced the uncommitted entries. */
  #skipTo(sequence: number): void {
    this.#position = { sequence, crc: 0, offset: 0 };
    this.#uncommitted = [];
  }

  #decode(decoder: SegmentDecoder, wantsMore: () => boolean): "enough" | "end" | "invalid" {
    try {
      while (wantsMore()) {
        const record = decoder.next();
        if (record === undefined) return "end";
        if (record.type !== RecordType.crc && record.type !== RecordType.metadata)
          takeRecord(record, this.#taker);
      }
      return "enough";
    } catch (error) {
      if (error instanceof WalError) return "invalid";
      throw error;
    }
  }

  readonly #taker: RecordTaker = {
    entry: (entry) => {
      const entries = this.#uncommitted;
      const kept = entry.index - (entries[0] ?? entry).index;
      if (kept !== entries.length) entries.length = kept > 0 && kept < entries.length ? kept : 0;
      if (entry.index >= this.#next) entries.push(entry);
      return undefined;
    },
    state: ({ commit }) => void this.#commit(commit),
    snapshot: ({ index }) => {
      // A member's own snapshots follow their commit; one from the leader replaces the log.
      if (index >= this.#next) [this.#uncommitted, this.#snapshotIndex] = [[], index];
      return undefined;
    },
  };

  #commit(index: number): void {
    const count = index + 1 - (this.#uncommitted[0]?.index ?? index + 1);
    for (const entry of this.#uncommitted.splice(0, count)) {
      this.#committed.push(entry);
      this.#committedBytes += entry.data.length + ENTRY_BYTES;
      this.#next = entry.index + 1;
    }
  }
}
