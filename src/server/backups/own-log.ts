// SPDX-License-Identifier: Apache-2.0

import type { Disk } from "../../base/contracts/disk.ts";
import { nextTurn, type Timers } from "../../base/contracts/timers.ts";
import {
  fingerprintOf,
  isAhead,
  type LogEnd,
  type LogEntry,
  type Position,
  requestIdOf,
  type Verdict,
  verdictOn,
} from "../../core/archive/index.ts";
import { WalTail } from "../../core/wal/index.ts";
import type { KnownFiles } from "./known-files.ts";

/** The first request is in the first read: each member publishes its name when it starts. */
const READ_BYTES = 1024 * 1024;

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
  #applied: Position = { index: 0, revision: 0 };

  constructor(options: OwnLogOptions) {
    this.#options = options;
  }

  /**
   * The files that cannot be shown to be of this log; the others are added to `known`. They must have
   * been listed before this call. Undefined without a quorum.
   */
  async unproven<F extends LogEnd & { readonly name: string }>(
    files: readonly F[],
    known: KnownFiles,
  ) {
    const unseen = files.filter(({ name }) => !known.has(name));
    const verdicts = await this.#verdicts(unseen);
    if (verdicts === undefined) return undefined;
    const those = (verdict: Verdict): F[] => unseen.filter((_, at) => verdicts[at] === verdict);
    known.add(those("own").map(({ name }) => name));
    return { foreign: those("foreign"), unknown: those("unknown") };
  }

  async #verdicts(ends: readonly LogEnd[]): Promise<Verdict[] | undefined> {
    if (ends.some((end) => isAhead(end, this.#applied))) {
      const applied = await this.#options.applied();
      if (applied === undefined) return undefined;
      this.#applied = applied;
    }
    const applied = this.#applied;
    const entries = await this.entries(
      ends.flatMap((end) => (isAhead(end, applied) ? [] : (end.index ?? []))),
    );
    return ends.map((end) =>
      isAhead(end, applied) ? "foreign" : verdictOn(end, entries.get(end.index ?? 0)),
    );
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
        found.set(entry.index, { term: entry.term, fingerprint: fingerprintOf(entry) });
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
