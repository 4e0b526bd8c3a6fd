// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { errorText } from "../../base/error-text.ts";
import { runInShell } from "../../platform/shell.ts";
import type { BackupStatus } from "./backup-status.ts";
import type { BackupStore } from "./backup-store.ts";

const CALLER = "save/uploads.ts";
/** The pause after a failure doubles from this on. */
const RETRY_MS_MIN = 1000;
const COMMAND_RETRY_MS_MAX = 5 * 60_000;
/** Uploads that have not caught up for the interval, and for this long, are reported as failing. */
const SLOW_MS_MIN = 10_000;

export interface PendingUpload {
  readonly path: string;
  /** A name with its timeline and position. */
  readonly name: string;
  /** The name of an empty object to create first. */
  readonly record?: string | undefined;
  /** Records the success. */
  done(): void | Promise<void>;
}

/** The next backup that this member should upload. */
export async function pendingBackup(
  store: BackupStore,
  otherMemberIds: readonly bigint[],
): Promise<PendingUpload | undefined> {
  const backup = await store.pendingUpload(otherMemberIds);
  if (backup === undefined) return undefined;
  const done = (): Promise<void> => store.markUploaded(backup);
  return { path: store.pathOf(backup.name), name: backup.uploadName, done };
}

/** Uploads by `--backup-command`. */
export function commandUploads(
  command: string,
): Pick<UploadsOptions, "run" | "failureText" | "retryMsMax"> {
  return {
    run: ({ path, name }, signal) =>
      runInShell(command, { BACKUP: path, BACKUP_NAME: name }, signal),
    failureText: "backup command failed; will retry",
    retryMsMax: COMMAND_RETRY_MS_MAX,
  };
}

export interface UploadsOptions {
  /** The next file to upload. */
  readonly pending: () => PendingUpload | undefined | Promise<PendingUpload | undefined>;
  readonly status: Pick<BackupStatus, "isUploadFailing" | "failures">;
  readonly intervalMs: number;
  /** Rejects if the upload fails. */
  readonly run: (upload: PendingUpload, signal: AbortSignal) => Promise<void>;
  /** For the server log. */
  readonly failureText: string;
  readonly retryMsMax: number;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Uploads each file until that succeeds, one at a time. */
export class Uploads {
  readonly #options: UploadsOptions;
  readonly #abort = new AbortController();
  #running: Promise<void> | undefined;
  #mayHavePending = true;
  #startedMs = 0;
  #pauseMs = 0;
  #retryAtMs = 0;

  constructor(options: UploadsOptions) {
    this.#options = options;
  }

  /** There is a new file. Otherwise the directory is not read, since it may be a slow mount. */
  added(): void {
    this.#mayHavePending = true;
  }

  /** Starts pending uploads, unless one is running or has just failed. Never rejects. */
  check(): Promise<void> {
    const { clock, status } = this.#options;
    const nowMs = clock.monotonicMs();
    if (this.#running !== undefined) {
      if (this.#isBehind) status.isUploadFailing = true;
      return this.#running;
    }
    if (!this.#mayHavePending || nowMs < this.#retryAtMs || this.#abort.signal.aborted)
      return Promise.resolve();
    this.#running = this.#uploadAll()
      .catch((error: unknown) => this.#failed(error))
      .finally(() => {
        this.#running = undefined;
      });
    return this.#running;
  }

  /** Kills a running command. Its upload stays pending for the next start. */
  async stop(): Promise<void> {
    this.#abort.abort();
    await this.#running;
  }

  get #isBehind(): boolean {
    const { clock, intervalMs } = this.#options;
    return clock.monotonicMs() - this.#startedMs > Math.max(intervalMs, SLOW_MS_MIN);
  }

  async #uploadAll(): Promise<void> {
    const { pending, status, run, clock } = this.#options;
    const { signal } = this.#abort;
    this.#startedMs = clock.monotonicMs();
    while (!signal.aborted) {
      // A file may be added while the directory is being read.
      this.#mayHavePending = false;
      const upload = await pending();
      if (upload === undefined && this.#mayHavePending) continue;
      if (upload === undefined) break;
      await run(upload, signal);
      await upload.done();
      this.#pauseMs = 0;
      status.isUploadFailing = this.#isBehind;
    }
    status.isUploadFailing = false;
  }

  #failed(error: unknown): void {
    if (this.#abort.signal.aborted) return;
    const { status, clock, logger, failureText, retryMsMax } = this.#options;
    this.#mayHavePending = true;
    status.failures++;
    status.isUploadFailing = true;
    this.#pauseMs = Math.min(Math.max(2 * this.#pauseMs, RETRY_MS_MIN), retryMsMax);
    this.#retryAtMs = clock.monotonicMs() + this.#pauseMs;
    logger.log("error", CALLER, failureText, { error: errorText(error) });
  }
}
