// SPDX-License-Identifier: Apache-2.0

import { Fifo } from "../../base/fifo.ts";
import { invariant } from "../../base/invariant.ts";
import type { Entry, Message } from "../raft/index.ts";
import { DEFAULT_LOG_MEMORY, WAL_BACKLOG_LOG_SHARE, WAL_BACKLOG_QUOTA_SHARE } from "./limits.ts";

/** The memory of an append and its responses, without the entries. */
const APPEND_BYTES = 1024;
/** The memory of an entry, without its data. */
const ENTRY_BYTES = 256;

/** Estimates the memory that an append with these entries takes while it waits. */
export function appendBytes(entries: readonly Entry[]): number {
  let bytes = APPEND_BYTES;
  for (const { data } of entries) bytes += data.length + ENTRY_BYTES;
  return bytes;
}

/** The appends that wait for the WAL. */
export class WalBacklog {
  bytes = 0;
  readonly #memoryBytes: number;
  readonly #quotaBytes: () => number;
  /**
   * The commit index of the last completed append: up to here, the synced WAL has the committed entries.
   * The WAL's last index does not show that. It may end with a deposed leader's entries, whose
   * replacements still wait.
   */
  storedCommit: number;
  readonly #appends = new Fifo<{ readonly commit: number; readonly bytes: number }>();

  constructor(
    storedCommit: number,
    { logBytesMax } = DEFAULT_LOG_MEMORY,
    quotaBytes = () => Number.POSITIVE_INFINITY,
  ) {
    this.storedCommit = storedCommit;
    this.#memoryBytes = logBytesMax * WAL_BACKLOG_LOG_SHARE;
    this.#quotaBytes = quotaBytes;
  }

  /** Entries are applied early only while `bytes` is below this limit. */
  get bytesMax(): number {
    return Math.floor(Math.min(this.#memoryBytes, this.#quotaBytes() * WAL_BACKLOG_QUOTA_SHARE));
  }

  get length(): number {
    return this.#appends.length;
  }

  /** Takes a `MsgStorageAppend`, whose `commit` is 0 unless the hard state has changed. */
  push({ commit, entries }: Message): void {
    const bytes = appendBytes(entries);
    this.bytes += bytes;
    this.#appends.push({ commit, bytes });
  }

  /** The oldest append is complete. */
  shift(): void {
    const append = this.#appends.shift();
    invariant(append !== undefined, "only a waiting append completes");
    this.bytes -= append.bytes;
    this.storedCommit = Math.max(this.storedCommit, append.commit);
  }
}
