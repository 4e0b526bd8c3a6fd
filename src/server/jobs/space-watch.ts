// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../base/contracts/logger.ts";
import type { Cancel, Timers } from "../../base/contracts/timers.ts";
import { errorText } from "../../base/error-text.ts";
import { type Space, SpaceWarnings, secondCopyBytes, shareOf } from "../../base/space.ts";
import type { StoreUsage } from "./largest-folders.ts";

const CALLER = "jobs/space-watch.ts";
const INTERVAL_MS = 2000;
/** The alarm goes when this much of the quota is in use or less. */
const DISARM_AT = 0.9;

export interface SpaceWatchOptions {
  /** Undefined without a quota. */
  readonly quota: () => Space | undefined;
  readonly disk: () => Space;
  /** The store's pages in use. */
  readonly pagesBytes: () => number;
  readonly isCopying: () => boolean;
  readonly hasAlarm: () => boolean;
  readonly disarm: () => void;
  readonly largestFolders: () => Promise<StoreUsage>;
  readonly timers: Timers;
  readonly logger: Logger;
}

/**
 * Warns while there is still time: when the store has almost reached its quota, or the disk is
 * almost full or has no space for a copy of the store. Disarms the member's alarm NOSPACE when there
 * is room again.
 */
export class SpaceWatch {
  readonly #options: SpaceWatchOptions;
  readonly stop: Cancel;
  readonly #warnings = new SpaceWarnings();

  constructor(options: SpaceWatchOptions) {
    this.#options = options;
    this.stop = options.timers.every(INTERVAL_MS, () => {
      this.check().catch((error: unknown) => {
        const fields = { error: errorText(error) };
        options.logger.log("warn", CALLER, "failed to check the space", fields);
      });
    });
  }

  async check(): Promise<void> {
    const { quota, disk, hasAlarm, disarm, largestFolders, logger } = this.#options;
    const store = quota();
    if (store !== undefined && hasAlarm() && shareOf(store) <= DISARM_AT) {
      logger.log("info", CALLER, "space is available again; disarming alarm", { alarm: "NOSPACE" });
      disarm();
    }
    this.#checkDisk(disk());
    const ofQuota = store && this.#due("quota", store);
    if (ofQuota === undefined) return;
    const { folders, historyShare } = await largestFolders();
    const fields = {
      ...ofQuota,
      "largest-folders": folders,
      history: `${Math.floor(historyShare * 100)} %`,
      ...(historyShare >= 0.5 && {
        "next-step": "history is the cause: compaction alone frees it",
      }),
    };
    const text = "the database has almost reached its quota: compact it, delete keys, or raise it";
    logger.log("warn", CALLER, text, fields);
  }

  #checkDisk(disk: Space): void {
    const { pagesBytes, isCopying, logger } = this.#options;
    // Some file systems, such as ramfs, report no size.
    if (disk.limitBytes === 0) return;
    const ofDisk = this.#due("disk", disk);
    if (ofDisk !== undefined) logger.log("warn", CALLER, "the disk is almost full", ofDisk);
    const copy = {
      usedBytes: secondCopyBytes(pagesBytes()),
      limitBytes: disk.limitBytes - disk.usedBytes,
    };
    if (isCopying() || !this.#warnings.areDue("copy", copy, [1])) return;
    logger.log("warn", CALLER, "the disk has no space for a second copy of the store", {
      "copy-bytes": copy.usedBytes,
      "disk-free-bytes": copy.limitBytes,
      effect: "a defragmentation, or catching up by a Raft snapshot, can fail",
      "next-step": "enlarge the volume, or delete keys and compact",
    });
  }

  /** What to tell if a warning is due. */
  #due(of: string, space: Space): Readonly<Record<string, number | string>> | undefined {
    if (!this.#warnings.areDue(of, space)) return undefined;
    const used = `${Math.floor(shareOf(space) * 100)} %`;
    return { used, "used-bytes": space.usedBytes, "limit-bytes": space.limitBytes };
  }
}
