// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import type { Cancel, Timers } from "../../base/contracts/timers.ts";
import { errorText } from "../../base/error-text.ts";
import {
  type Backend,
  DEFRAGMENT_RETRY_MS,
  FILE_CHECK_MS,
  type FileRoom,
  fileBoundBytes,
  fillsDisk,
  inheritedUseBytes,
  isDefragmentUrgent,
  needsDefragment,
} from "../../core/backend/index.ts";

const CALLER = "jobs/file-watch.ts";

/** A member is `busy` while it defragments, or asks the others whether it may. */
export type PeerDefragmentation = "idle" | "busy" | "unreachable";

/** The time before the next attempt: for another member's turn, or after a failure. */
interface Pause {
  readonly kind: "waiting" | "failed";
  readonly untilMs: number;
}

type State = { readonly kind: "idle" | "asking" | "defragmenting" } | Pause;

export interface FileWatchOptions extends FileRoom {
  readonly backend: Pick<Backend, "fileUsage" | "indexBacklogBytes">;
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
 * reach each other at most one defragments, unless the alternative is NOSPACE.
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
    const options = this.#options;
    if (this.isBusy) return;
    const { fileBytes } = options.backend.fileUsage;
    const state = this.#state;
    const isDue = needsDefragment({ fileBytes, highestUsedBytes: this.#highestUsedBytes });
    const isUrgent = isDue && isDefragmentUrgent(fileBytes, options);
    const isFilling = fillsDisk(fileBytes, options.backend.indexBacklogBytes, options);
    this.#setFull((isUrgent && state.kind === "failed") || isFilling);
    if (isDue && "untilMs" in state && options.clock.monotonicMs() < state.untilMs) return;
    try {
      this.#state = isDue ? await this.#attempt(fileBytes, isUrgent) : { kind: "idle" };
    } catch (error) {
      this.#state = this.#pause("failed", DEFRAGMENT_RETRY_MS);
      throw error;
    }
  }

  /** Returns the state after it. */
  async #attempt(fileBytes: number, isUrgent: boolean): Promise<State> {
    const { rank, defragment, logger } = this.#options;
    if (!isUrgent && !(await this.#hasTurn(fileBytes))) {
      // Members that have asked at the same time must not do so again.
      return this.#pause("waiting", (1 + rank()) * FILE_CHECK_MS);
    }
    this.#state = { kind: "defragmenting" };
    logger.log("info", CALLER, "the store's file is near its bound; defragmenting", this.#sizes);
    return defragment().then(
      (): State => ({ kind: "idle" }),
      () => this.#pause("failed", DEFRAGMENT_RETRY_MS),
    );
  }

  async #hasTurn(fileBytes: number): Promise<boolean> {
    this.#state = { kind: "asking" };
    const peers = await this.#options.askPeers();
    // A member that is down must not let the file grow forever.
    const isInDoubt = peers.includes("unreachable") && fileBytes <= this.boundBytes;
    return !peers.includes("busy") && !isInDoubt;
  }

  #pause(kind: Pause["kind"], ms: number): Pause {
    return { kind, untilMs: this.#options.clock.monotonicMs() + ms };
  }

  #setFull(isFull: boolean): void {
    const { diskFreeBytes, raiseAlarm, logger } = this.#options;
    if (isFull && !this.isFull) {
      logger.log("warn", CALLER, "the store's file is too large, and cannot be defragmented", {
        ...this.#sizes,
        "disk-free-bytes": diskFreeBytes(),
        "next-step": "free disk space for a copy of the store, or delete keys and compact",
      });
    }
    this.isFull = isFull;
    if (isFull) raiseAlarm();
  }

  get #sizes(): Record<string, number> {
    const { fileBytes } = this.#options.backend.fileUsage;
    return { "file-bytes": fileBytes, "bound-bytes": this.boundBytes };
  }
}
