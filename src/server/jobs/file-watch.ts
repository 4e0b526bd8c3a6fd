// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import type { Cancel, Timers } from "../../base/contracts/timers.ts";
import { errorText } from "../../base/error-text.ts";
import {
  type Backend,
  DEFRAGMENT_RETRY_MS,
  FILE_CHECK_MS,
  fileBoundBytes,
  inheritedUseBytes,
  isFileFull,
  needsDefragment,
} from "../../core/backend/index.ts";

const CALLER = "jobs/file-watch.ts";

/** A member is `busy` while it defragments, or asks the others whether it may. */
export type PeerDefragmentation = "idle" | "busy" | "unreachable";

type State =
  | { readonly kind: "idle" | "asking" | "defragmenting" }
  /** For another member, or after a failure. */
  | { readonly kind: "waiting"; readonly untilMs: number };

export interface FileWatchOptions {
  readonly backend: Pick<Backend, "fileUsage">;
  /** Below zero for none. */
  readonly quotaBytes: () => number;
  readonly diskFreeBytes: () => number;
  /** Rejects if it fails, after logging the reason. */
  readonly defragment: () => Promise<void>;
  readonly askPeers: () => Promise<readonly PeerDefragmentation[]>;
  /** The number of members with a lower ID. */
  readonly rank: () => number;
  readonly raiseAlarm: () => void;
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly timers: Pick<Timers, "every">;
  readonly logger: Logger;
}

/**
 * Keeps the store's file within its bound by defragmenting it, and raises NOSPACE if that is not
 * possible in time. A member reports that it is busy before it asks the others, so of two members that
 * reach each other at most one defragments.
 */
export class FileWatch {
  /** Whether the file is the reason for NOSPACE. */
  isFull = false;
  readonly #options: FileWatchOptions;
  readonly #inheritedBytes: number;
  #state: State = { kind: "idle" };

  constructor(options: FileWatchOptions) {
    this.#options = options;
    this.#inheritedBytes = inheritedUseBytes(
      options.backend.fileUsage.fileBytes,
      options.quotaBytes(),
    );
  }

  get isBusy(): boolean {
    return this.#state.kind === "asking" || this.#state.kind === "defragmenting";
  }

  get boundBytes(): number {
    return fileBoundBytes(this.#highestUsedBytes);
  }

  get #highestUsedBytes(): number {
    return Math.max(this.#inheritedBytes, this.#options.backend.fileUsage.highestUsedBytes);
  }

  start(): Cancel {
    const { timers, logger } = this.#options;
    return timers.every(FILE_CHECK_MS, () => {
      this.check().catch((error: unknown) => {
        logger.log("warn", CALLER, "failed to check the store's file", { error: errorText(error) });
      });
    });
  }

  async check(): Promise<void> {
    const { backend, clock } = this.#options;
    if (this.isBusy) return;
    const { fileBytes } = backend.fileUsage;
    const state = this.#state;
    if (!needsDefragment({ fileBytes, highestUsedBytes: this.#highestUsedBytes })) {
      this.#state = { kind: "idle" };
      this.isFull = false;
      return;
    }
    if (state.kind === "waiting") this.#checkSpace(fileBytes);
    if (state.kind === "waiting" && clock.monotonicMs() < state.untilMs) return;
    this.#state = { kind: "asking" };
    let waitMs = DEFRAGMENT_RETRY_MS;
    try {
      waitMs = await this.#defragmentInTurn(fileBytes);
    } finally {
      this.#state = { kind: "waiting", untilMs: clock.monotonicMs() + waitMs };
    }
  }

  /** Returns the time until the next attempt. */
  async #defragmentInTurn(fileBytes: number): Promise<number> {
    const { askPeers, rank, defragment, logger } = this.#options;
    const peers = await askPeers();
    // A member that is down must not let the file grow forever.
    const isInDoubt = peers.includes("unreachable") && fileBytes <= this.boundBytes;
    // Members that have asked at the same time must not do so again.
    if (peers.includes("busy") || isInDoubt) return (1 + rank()) * FILE_CHECK_MS;
    this.#state = { kind: "defragmenting" };
    logger.log(
      "info",
      CALLER,
      "the store's file is near its bound; defragmenting",
      this.#sizes(fileBytes),
    );
    return defragment().then(
      () => 0,
      () => DEFRAGMENT_RETRY_MS,
    );
  }

  #checkSpace(fileBytes: number): void {
    const { quotaBytes, diskFreeBytes, raiseAlarm, logger } = this.#options;
    const wasFull = this.isFull;
    const freeBytes = diskFreeBytes();
    this.isFull = isFileFull(fileBytes, quotaBytes(), freeBytes);
    if (!this.isFull) return;
    if (!wasFull) {
      logger.log("warn", CALLER, "the store's file is too large, and is not defragmented yet", {
        ...this.#sizes(fileBytes),
        "disk-free-bytes": freeBytes,
        "next-step": "free disk space for a copy of the store, or delete keys and compact",
      });
    }
    raiseAlarm();
  }

  #sizes(fileBytes: number): Record<string, number> {
    return { "file-bytes": fileBytes, "bound-bytes": this.boundBytes };
  }
}
