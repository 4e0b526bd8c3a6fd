// SPDX-License-Identifier: Apache-2.0

import { errorText } from "../../base/error-text.ts";
import type { TimeMark } from "../../core/archive/index.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { ArchiveWriter, type ArchiveWriterOptions } from "./archive-writer.ts";
import { commandUploads, Uploads } from "./uploads.ts";

const CALLER = "save/archive-service.ts";

/** One is in flight at a time. */
export interface ArchiveRequest {
  readonly marks: readonly TimeMark[];
  /** `last`: the member stops. */
  readonly kind: "marks" | "due" | "last";
  readonly otherMemberIds: readonly bigint[];
}

export interface ArchiveResponse {
  readonly chainStart: number;
  readonly chainEnd: number;
  readonly newGaps: number;
  readonly newSegments: number;
  readonly awaitsBackup: boolean;
  readonly isFailing: boolean;
  readonly waitingSinceMs: number | undefined;
}

type ArchiveServiceOptions = Omit<ArchiveWriterOptions, "encrypt">;

/** The backup process's part of the archive: it writes segments, and runs the backup command for them. */
export class ArchiveService {
  readonly #options: ArchiveServiceOptions;
  readonly #writer: ArchiveWriter;
  readonly #uploads: Uploads;
  readonly #uploadStatus = { isUploadFailing: false, failures: 0 };
  #otherMemberIds: readonly bigint[] = [];
  #isFailing = false;

  constructor(options: ArchiveServiceOptions) {
    this.#options = options;
    const { config, logger } = options;
    this.#writer = new ArchiveWriter({
      ...options,
      async *encrypt(bytes) {
        const { encrypted } = await import("../../platform/age.ts");
        yield* encrypted([bytes], config.recipients);
      },
    });
    this.#uploads = new Uploads({
      pending: () => this.#writer.pendingUpload((id) => !this.#otherMemberIds.includes(id)),
      ...commandUploads(config.command),
      status: this.#uploadStatus,
      intervalMs: config.archiveIntervalMs ?? 0,
      clock: systemClock,
      logger,
    });
  }

  async serve({ marks, kind, otherMemberIds }: ArchiveRequest): Promise<ArchiveResponse> {
    const writer = this.#writer;
    this.#otherMemberIds = otherMemberIds;
    for (const mark of marks) writer.mark(mark);
    const { gaps, segments } = writer;
    await this.#write(kind);
    if (kind === "last") await this.#uploads.stop();
    else if (this.#options.config.command !== "" && writer.hasResumed)
      this.#uploads.check().catch((error: unknown) => this.#failed(error));
    return {
      chainStart: writer.chainStart,
      chainEnd: writer.chainEnd,
      newGaps: writer.gaps - gaps,
      newSegments: writer.segments - segments,
      awaitsBackup: writer.awaitsBackup,
      isFailing: this.#isFailing || this.#uploadStatus.isUploadFailing,
      waitingSinceMs: writer.waitingSinceMs,
    };
  }

  async #write(kind: ArchiveRequest["kind"]): Promise<void> {
    try {
      if (kind === "marks" && (this.#isFailing || !this.#writer.isUrgent)) return;
      await this.#writer.write();
      if (this.#isFailing) this.#options.logger.log("info", CALLER, "the archive is written again");
      this.#isFailing = false;
    } catch (error) {
      this.#failed(error);
    }
    this.#uploads.added();
  }

  /** Logs the first of a run of failures. */
  #failed(error: unknown): void {
    const fields = { error: errorText(error) };
    if (!this.#isFailing)
      this.#options.logger.log("error", CALLER, "failed to write the archive", fields);
    this.#isFailing = true;
  }
}
