// SPDX-License-Identifier: Apache-2.0
//
// Whether an empty member's cluster has had backups. Only a listing is evidence that it has none: a
// directory or a bucket that hangs, fails or denies access may have the only trace of that cluster.

import type { Logger } from "../../base/contracts/logger.ts";
import { settlesWithin } from "../../base/contracts/timers.ts";
import { errorText } from "../../base/error-text.ts";
import { errorCode } from "../../base/system-error.ts";
import { threadUrl } from "../../base/thread-url.ts";
import type { LocalData } from "../../core/startup/index.ts";
import { createFileReader } from "../../platform/file-reader.ts";
import { systemTimers } from "../../platform/system-timers.ts";
import { WorkerProcess } from "../../platform/worker-process.ts";
import { type BackupConfig, backupsAmong } from "../files/index.ts";
import type { ProbeCalls } from "./bucket-process.ts";

const CALLER = "save/backup-probe.ts";
/** A member that can rejoin a running cluster is delayed by this much for each step. */
const LIST_MS_MAX = 1000;
/** The pause after a failed listing of the bucket. */
const BUCKET_RETRY_MS = 5000;
/** A path with these errors leads to no directory, so it has no backups. */
const ABSENT = ["ENOENT", "ENOTDIR"];

type Locations = Pick<BackupConfig, "directory" | "bucket">;
type Finding = LocalData["hasBackups"];

export class BackupProbe {
  readonly #locations: Locations;
  readonly #logger: Logger;
  readonly #reader = createFileReader();
  readonly #bucket: WorkerProcess<ProbeCalls>;
  /** A late result is used by the next call. */
  #ofDirectory: Promise<Finding> | undefined;
  /** Listings cost money, so a result is kept. */
  #ofBucket: Promise<Finding> | undefined;
  #cancelRetry = (): void => {};
  #isStopped = false;
  /** The locations whose failure has been logged. */
  readonly #logged = new Set<string>();

  constructor(locations: Locations, logger: Logger) {
    this.#locations = locations;
    this.#logger = logger;
    const url = threadUrl("bucket-process", import.meta.url);
    this.#bucket = new WorkerProcess(url, { name: "bucket" });
  }

  /** Does not wait for a volume or a bucket that hangs. */
  async hasBackups(): Promise<Finding> {
    const findings = await Promise.all([this.#inDirectory(), this.#inBucket()]);
    return findings.includes(true) || (findings.includes("unknown") && "unknown");
  }

  async #inDirectory(): Promise<Finding> {
    const { directory } = this.#locations;
    this.#ofDirectory ??= this.#reader.call("list", directory).then(
      (names) => backupsAmong(names).length > 0,
      (error: unknown) =>
        !ABSENT.includes(errorCode(error) ?? "") && this.#failed("--backup-dir", error),
    );
    const listing = this.#ofDirectory;
    await this.#reader.started().catch(() => {});
    if (!(await settlesWithin(systemTimers, listing, LIST_MS_MAX))) return "unknown";
    this.#ofDirectory = undefined;
    return listing;
  }

  async #inBucket(): Promise<Finding> {
    const { bucket } = this.#locations;
    if (bucket === "") return false;
    this.#ofBucket ??= this.#bucket.call("hasBackups", bucket).catch((error: unknown) => {
      if (!this.#isStopped) {
        this.#cancelRetry = systemTimers.after(BUCKET_RETRY_MS, () => {
          this.#ofBucket = undefined;
        });
      }
      return this.#failed("--backup-to", error);
    });
    const listing = this.#ofBucket;
    return (await settlesWithin(systemTimers, listing, LIST_MS_MAX)) ? listing : "unknown";
  }

  #failed(location: string, error: unknown): "unknown" {
    if (!this.#isStopped && !this.#logged.has(location)) {
      const text = `failed to look for backups in ${location}`;
      this.#logger.log("warn", CALLER, text, { error: errorText(error) });
    }
    this.#logged.add(location);
    return "unknown";
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelRetry();
    this.#reader.stop();
    this.#bucket.stop();
  }
}
