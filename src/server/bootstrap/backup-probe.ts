// SPDX-License-Identifier: Apache-2.0

import { settlesWithin } from "../../base/contracts/timers.ts";
import { errorCode } from "../../base/system-error.ts";
import type { LocalData } from "../../core/startup/index.ts";
import { createFileReader } from "../../platform/file-reader.ts";
import { systemTimers } from "../../platform/system-timers.ts";
import { backupsAmong } from "../../recovery/files/index.ts";

/** A member that can rejoin a running cluster is delayed by this much for each step. */
const LIST_MS_MAX = 1000;

/** Finds out whether a backup directory has backups, without waiting for a volume that hangs. */
export class BackupProbe {
  readonly #directory: string;
  readonly #reader = createFileReader();
  /** A late result is used by the next call. */
  #listing: Promise<LocalData["hasBackups"]> | undefined;

  constructor(directory: string) {
    this.#directory = directory;
  }

  async hasBackups(): Promise<LocalData["hasBackups"]> {
    this.#listing ??= this.#reader.call("list", this.#directory).then(
      (names) => backupsAmong(names).length > 0,
      // The backup job reports an unusable directory; it must not prevent a start.
      (error: unknown) => (errorCode(error) === undefined ? "unknown" : false),
    );
    const listing = this.#listing;
    await this.#reader.started().catch(() => {});
    if (!(await settlesWithin(systemTimers, listing, LIST_MS_MAX))) return "unknown";
    this.#listing = undefined;
    return listing;
  }

  stop(): void {
    this.#reader.stop();
  }
}
