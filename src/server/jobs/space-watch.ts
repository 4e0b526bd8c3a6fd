// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../base/contracts/logger.ts";
import type { Cancel, Timers } from "../../base/contracts/timers.ts";
import { errorText } from "../../base/error-text.ts";
import { type Space, SpaceWarnings, shareOf } from "../../base/space.ts";
import type { StoreUsage } from "./largest-folders.ts";

const CALLER = "jobs/space-watch.ts";
const INTERVAL_MS = 2000;
/** The alarm goes when this much of the quota is in use or less. */
const DISARM_AT = 0.9;

export interface SpaceWatchOptions {
  /** Undefined without a quota. */
  readonly quota: () => Space | undefined;
  readonly disk: () => Space;
  readonly hasAlarm: () => boolean;
  readonly disarm: () => void;
  readonly largestFolders: () => Promise<StoreUsage>;
  readonly timers: Timers;
  readonly logger: Logger;
}

/**
 * Warns while there is still time: when the store has almost reached its quota, or the disk is
 * almost full. Takes back the member's alarm NOSPACE when there is room again.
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
    const ofDisk = this.#due("disk", disk());
    if (ofDisk !== undefined) logger.log("warn", CALLER, "the disk is almost full", ofDisk);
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

  /** What to tell if a warning is due. */
  #due(of: string, space: Space): Readonly<Record<string, number | string>> | undefined {
    if (!this.#warnings.areDue(of, space)) return undefined;
    const used = `${Math.floor(shareOf(space) * 100)} %`;
    return { used, "used-bytes": space.usedBytes, "limit-bytes": space.limitBytes };
  }
}
