// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { type Cancel, settlesWithin, type Timers } from "../../base/contracts/timers.ts";
import { systemErrorText } from "../../base/system-error.ts";
import { escapeInvisible, idField } from "../../core/audit/index.ts";

const CALLER = "audit/audit-log.ts";
/** Lines that are not durable yet; further ones are dropped. */
export const BUFFER_BYTES_MAX = 16 * 1024 * 1024;
/** A batch is written this long after its first line, or when it has `BATCH_BYTES`. */
export const FLUSH_MS = 200;
const BATCH_BYTES = 1024 * 1024;
/** Lines are encoded in chunks of about this length, which keeps them out of the old heap. */
const CHUNK_LENGTH = 16 * 1024;
export const RETRY_MS = 1000;
/** A write that takes longer counts as failing; a stop waits no longer either. */
export const STALL_MS = 5000;
/** How long a stop waits for a file that is already failing. */
const FAILING_STOP_MS = 1000;

export interface AuditLogOptions {
  readonly file: { append(lines: Uint8Array): Promise<void> };
  readonly memberId: bigint;
  /** Recorded, so that a search can tell "not read" from "not recorded". */
  readonly readPrefixes: readonly string[];
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** Buffers lines, and writes them in batches in the background. */
export class AuditLog {
  /** Lines that were accepted, and that were not. */
  recorded = 0;
  dropped = 0;
  readonly #options: AuditLogOptions;
  readonly #member: string;
  readonly #chunks: Buffer[] = [];
  #chunkBytes = 0;
  #text = "";
  #head = "";
  #headMs = Number.NaN;
  /** Dropped lines that no line reports yet. */
  #gap: { lines: number; readonly sinceMs: number } | undefined;
  #cancelFlush: Cancel | undefined;
  #writing: Promise<void> | undefined;
  #isFailing = false;
  #isClosed = false;

  constructor(options: AuditLogOptions) {
    this.#options = options;
    this.#member = idField("member", options.memberId);
    const prefixes = escapeInvisible(JSON.stringify(options.readPrefixes));
    this.#append(`,"op":"audit.start","read_prefixes":${prefixes}`);
  }

  /** Whether the last write has failed, or the current one has stalled. */
  get isFailing(): boolean {
    return this.#isFailing;
  }

  /** Whether the record of a new request can be expected to reach the file. */
  get isWritable(): boolean {
    return !this.#isFailing && this.#gap === undefined && this.#chunkBytes < BUFFER_BYTES_MAX / 2;
  }

  /** Adds a line with these fields, each of which begins with a comma. */
  add(fields: string): void {
    if (this.#isClosed) return;
    if (this.#gap === undefined && this.#chunkBytes < BUFFER_BYTES_MAX) {
      this.recorded++;
      return this.#append(fields);
    }
    this.dropped++;
    this.#gap ??= { lines: 0, sinceMs: this.#options.clock.unixMs() };
    this.#gap.lines++;
  }

  /** Writes what is buffered, unless the file fails or stalls. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#cancelFlush?.();
    this.#reportGap();
    this.#append(',"op":"audit.stop"');
    const { timers, logger } = this.#options;
    await settlesWithin(timers, this.#drain(), this.#isFailing ? FAILING_STOP_MS : STALL_MS);
    const bytes = this.#chunkBytes + this.#text.length;
    if (bytes > 0) logger.log("error", CALLER, "stopped with unwritten audit records", { bytes });
  }

  async #drain(): Promise<void> {
    await this.#writing;
    do await this.#write();
    while (this.#chunks.length > 0 && !this.#isFailing);
  }

  #append(fields: string): void {
    const nowMs = Math.floor(this.#options.clock.unixMs());
    if (nowMs !== this.#headMs) {
      this.#headMs = nowMs;
      this.#head = `{"time":"${new Date(nowMs).toISOString()}"${this.#member}`;
    }
    this.#text += `${this.#head}${fields}}\n`;
    if (this.#text.length >= CHUNK_LENGTH) {
      this.#encode();
      if (this.#chunkBytes >= BATCH_BYTES && !this.#isFailing) this.#flush();
    }
    if (this.#cancelFlush === undefined) this.#schedule(FLUSH_MS);
  }

  #encode(): void {
    if (this.#text === "") return;
    const chunk = Buffer.from(this.#text);
    this.#text = "";
    this.#chunks.push(chunk);
    this.#chunkBytes += chunk.length;
  }

  #reportGap(): void {
    if (this.#gap === undefined) return;
    const { lines, sinceMs } = this.#gap;
    this.#gap = undefined;
    const since = new Date(sinceMs).toISOString();
    this.#append(`,"op":"audit.dropped","dropped":${lines},"since":"${since}"`);
    this.#options.logger.log("warn", CALLER, "dropped audit records", { dropped: lines, since });
  }

  #schedule(delayMs: number): void {
    this.#cancelFlush?.();
    if (this.#isClosed) return;
    this.#cancelFlush = this.#options.timers.after(delayMs, () => {
      this.#cancelFlush = undefined;
      this.#flush();
    });
  }

  #flush(): void {
    if (this.#writing !== undefined || this.#isClosed) return;
    const next = (): void => {
      this.#writing = undefined;
      if (this.#isFailing) return this.#schedule(RETRY_MS);
      if (this.#chunkBytes < BUFFER_BYTES_MAX / 2) this.#reportGap();
      // Without a timer, these lines have waited long enough.
      const isDue = this.#cancelFlush === undefined && this.#text !== "";
      if (isDue || this.#chunks.length > 0) this.#schedule(0);
    };
    this.#writing = this.#write().then(next, next);
  }

  /** Writes one batch, which stays in the buffer if that fails. */
  async #write(): Promise<void> {
    const { file, timers, logger } = this.#options;
    this.#encode();
    let [count, bytes] = [0, 0];
    for (const { length } of this.#chunks) {
      if (bytes >= BATCH_BYTES + CHUNK_LENGTH) break;
      bytes += length;
      count++;
    }
    if (count === 0) return;
    const cancel = this.#isClosed
      ? undefined
      : timers.after(STALL_MS, () => this.#fail(`a write takes more than ${STALL_MS} ms`));
    try {
      await file.append(Buffer.concat(this.#chunks.slice(0, count), bytes));
    } catch (error) {
      return this.#fail(systemErrorText(error));
    } finally {
      cancel?.();
    }
    this.#chunks.splice(0, count);
    this.#chunkBytes -= bytes;
    if (this.#isFailing) logger.log("info", CALLER, "the audit log can be written again");
    this.#isFailing = false;
  }

  #fail(error: string): void {
    if (this.#isFailing) return;
    this.#isFailing = true;
    this.#options.logger.log("error", CALLER, "failed to write the audit log", { error });
  }
}
