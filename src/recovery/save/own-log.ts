// SPDX-License-Identifier: Apache-2.0

import type { Disk } from "../../base/contracts/disk.ts";
import { nextTurn, type Timers } from "../../base/contracts/timers.ts";
import {
  contradicts,
  fingerprintOf,
  isAhead,
  type LogEnd,
  type LogEntry,
  type Position,
  requestIdOf,
} from "../../core/archive/index.ts";
import { WalTail } from "../../core/wal/index.ts";
import { storedFingerprint } from "./sealed-entries.ts";

/** The first request is in the first read: each member publishes its name when it starts. */
const READ_BYTES = 1024 * 1024;
/** Beyond this many, the entries that were read are dropped, and read again when they are needed. */
const CACHED_ENTRIES_MAX = 50_000;

export interface OwnLogParent {
  /** The member's state after a linearizable read; undefined without a quorum. */
  applied(): Promise<Position | undefined>;
}

export interface OwnLogOptions extends OwnLogParent {
  readonly walDirectory: string;
  readonly disk: Disk;
  readonly timers: Timers;
}

/** Compares files with the member's WAL, which is all the evidence that it has. Blocks on the disk. */
export class OwnLog {
  readonly #options: OwnLogOptions;
  readonly #cached = new Map<number, LogEntry>();
  #applied: Position = { index: 0, revision: 0 };

  constructor(options: OwnLogOptions) {
    this.#options = options;
  }

  /**
   * The files that end after this log, or with another entry. They must have been listed before this
   * call. Undefined without a quorum.
   */
  async foreignAmong<F extends LogEnd>(files: readonly F[]): Promise<F[] | undefined> {
    if (files.some((file) => isAhead(file, this.#applied))) {
      const applied = await this.#options.applied();
      if (applied === undefined) return undefined;
      this.#applied = applied;
    }
    const ahead = files.filter((file) => isAhead(file, this.#applied));
    if (ahead.length > 0) return ahead;
    const cached = this.#cached;
    const entries = new Map(files.map(({ index = 0 }) => [index, cached.get(index)]));
    const unread = [...entries.keys()].filter((index) => !cached.has(index));
    if (cached.size > CACHED_ENTRIES_MAX) cached.clear();
    for (const [index, entry] of await this.entries(unread)) {
      entries.set(index, entry);
      cached.set(index, entry);
    }
    return files.filter((file) => contradicts(file, entries.get(file.index ?? 0)));
  }

  /** Reads the applied entries with these indexes, as far as the WAL still has them. */
  async entries(indexes: readonly number[]): Promise<Map<number, LogEntry>> {
    const { disk, walDirectory, timers } = this.#options;
    const found = new Map<number, LogEntry>();
    const lastIndex = indexes.reduce((a, b) => Math.max(a, b), 0);
    if (lastIndex === 0) return found;
    // Starting at an entry that is gone would read the whole WAL.
    const [oldest] = new WalTail(disk, walDirectory, 1).read(lastIndex, 1);
    const wanted = new Set(indexes.filter((index) => index >= (oldest?.index ?? Infinity)));
    const firstIndex = [...wanted].reduce((a, b) => Math.min(a, b), lastIndex);
    const tail = new WalTail(disk, walDirectory, firstIndex);
    while (found.size < wanted.size) {
      const entries = tail.read(lastIndex, READ_BYTES);
      if (entries.length === 0) break;
      for (const entry of entries.filter(({ index }) => wanted.has(index)))
        found.set(entry.index, { term: entry.term, fingerprint: storedFingerprint(entry) });
      await nextTurn(timers);
    }
    return found;
  }

  /** The fingerprint of the log's first request; undefined if the WAL does not have its beginning. */
  firstRequestTag(appliedIndex: number): number | undefined {
    const { disk, walDirectory } = this.#options;
    const entries = new WalTail(disk, walDirectory, 1).read(appliedIndex, READ_BYTES);
    const first = entries[0]?.index === 1 ? entries.find(requestIdOf) : undefined;
    return first && fingerprintOf(first);
  }
}
