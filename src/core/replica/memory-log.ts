// SPDX-License-Identifier: Apache-2.0

import { EMPTY_BYTES } from "../../base/bytes.ts";
import { invariant } from "../../base/invariant.ts";
import { entryAddsLongName } from "../apply/index.ts";
import type { ConfState, MemoryStorage } from "../raft/index.ts";
import { DEFAULT_LOG_MEMORY, type LogMemory, MEMORY_LOG_COMPACTION_STEP } from "./limits.ts";

/** What stays of a log that was too large, so that not every entry makes it so again. */
const KEPT_SHARE = 0.75;

interface Limits {
  readonly keptBytes: number;
  readonly bytesMax: number;
}

export interface MemoryLogOptions {
  readonly storage: MemoryStorage;
  /** Entries kept in memory behind the last applied one, for slow followers. */
  readonly catchupEntries: number;
  /** More are kept as long as all together are below this size; no more if absent. */
  readonly catchupBytes?: number;
  /** Entries that all members have are dropped beyond this size; if absent, they are not special. */
  readonly spareBytes?: number | undefined;
  /** Ticks for which the log is kept after a state was sent. */
  readonly heldLogTicks?: number;
  readonly memory?: LogMemory;
}

/** Decides how many applied entries stay in memory for members that need them. */
export class MemoryLog {
  /** According to the leader, every member has the entries up to this one on disk. */
  replicatedIndex = 0;
  readonly #options: MemoryLogOptions;
  /** Members that are being sent a state. */
  readonly #receivers = new Set<bigint>();
  #heldUntilTick = 0;

  constructor(options: MemoryLogOptions) {
    this.#options = options;
  }

  stateIsSent(to: bigint): void {
    this.#receivers.add(to);
  }

  stateWasSent(to: bigint, tick: number): void {
    this.#receivers.delete(to);
    this.#heldUntilTick = tick + (this.#options.heldLogTicks ?? 0);
  }

  /** Whether the entries that are not applied yet, which cannot be dropped, exceed the limit. */
  isFull(appliedIndex: number): boolean {
    const { storage, memory = DEFAULT_LOG_MEMORY } = this.#options;
    const bytesMax = memory.logBytesMax;
    return storage.dataBytes > bytesMax && storage.firstWithin(bytesMax) > appliedIndex + 1;
  }

  compact(appliedIndex: number, confState: ConfState, tick: number): void {
    const { storage, catchupEntries } = this.#options;
    const { keptBytes, bytesMax } = this.#limits(confState, tick);
    let dropped = appliedIndex - catchupEntries;
    if (storage.dataBytes > bytesMax) {
      const first = storage.firstWithin(KEPT_SHARE * bytesMax);
      dropped = Math.min(Math.max(dropped, first - 1), appliedIndex);
    } else {
      const step = Math.min(MEMORY_LOG_COMPACTION_STEP, catchupEntries);
      if (dropped - storage.firstIndex() < step) return;
      if (keptBytes > 0 && storage.dataBytes <= keptBytes) return;
    }
    this.#drop(dropped, appliedIndex, confState);
  }

  /**
   * For a start. Release 0.8.0 may have rejected an applied entry that adds a long name, whereas a member that
   * received it now would add the name. So other members get a snapshot instead of that entry (ADR 81).
   */
  dropLongNames(appliedIndex: number, confState: ConfState): void {
    const { storage } = this.#options;
    if (appliedIndex < storage.firstIndex()) return;
    const entries = storage.entries(storage.firstIndex(), appliedIndex + 1, Infinity);
    const last = typeof entries === "string" ? undefined : entries.findLast(entryAddsLongName);
    if (last !== undefined) this.#drop(last.index, appliedIndex, confState);
  }

  /** Only a new member could need these. The newest stay, so that a small cluster sends no snapshot. */
  dropReplicated(appliedIndex: number, confState: ConfState): void {
    const { storage, catchupEntries, spareBytes } = this.#options;
    const last = Math.min(this.replicatedIndex, appliedIndex);
    if (spareBytes === undefined || last < storage.firstIndex()) return;
    const beyondSize = storage.firstWithin(spareBytes, last + 1) - 1;
    const dropped = Math.min(Math.max(beyondSize, appliedIndex - catchupEntries), last);
    if (dropped >= storage.firstIndex()) this.#drop(dropped, appliedIndex, confState);
  }

  #drop(dropped: number, appliedIndex: number, confState: ConfState): void {
    const { storage } = this.#options;
    invariant(dropped <= appliedIndex, "the log keeps the entries that are not applied");
    // Members that need the removed entries get the state instead, so raft must know of a snapshot.
    storage.createSnapshot(appliedIndex, confState, EMPTY_BYTES);
    storage.compact(dropped);
  }

  /**
   * The log may reach `keptBytes` before anything of it is dropped, and never exceeds `bytesMax`,
   * unless a number of entries was configured.
   */
  #limits({ voters, learners }: ConfState, tick: number): Limits {
    const { catchupBytes = 0, memory = DEFAULT_LOG_MEMORY } = this.#options;
    const isBounded = catchupBytes > 0;
    if (voters.length + learners.length <= 1) {
      return { keptBytes: 0, bytesMax: isBounded ? catchupBytes : Number.POSITIVE_INFINITY };
    }
    const isHeld = this.#receivers.size > 0 || tick < this.#heldUntilTick;
    const keptBytes = isHeld ? Math.max(catchupBytes, memory.heldLogBytesMax) : catchupBytes;
    const bytesMax = isBounded ? Math.max(keptBytes, memory.logBytesMax) : Number.POSITIVE_INFINITY;
    return { keptBytes, bytesMax };
  }
}
