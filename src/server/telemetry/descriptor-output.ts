// SPDX-License-Identifier: Apache-2.0

import { writeSync } from "node:fs";
import { errorCode } from "../../base/system-error.ts";
import { blockFor } from "../../base/wait-while.ts";

/** Lines that the reader has not taken yet; further ones are dropped. */
export const BUFFER_BYTES_MAX = 4 * 1024 * 1024;
const RETRY_MS = 10;
/** A flush gives up when the reader has taken nothing for this long, or after the longer time. */
const FLUSH_STALL_MS = 1000;
const FLUSH_MS_MAX = 10_000;

/** An output of the server log. Only `flush` and `close` wait, and for a limited time. */
export interface LogOutput {
  /** Lines that were lost. */
  readonly dropped: number;
  /** `isLast`: the line says why the process exits, and is kept even if the buffer is full. */
  write(line: string, isLast: boolean): void;
  flush(): void;
  close(): void;
}

/** Blocks until `remaining`, which also does the work, returns 0 or stops changing. */
export function blockUntilDone(remaining: () => number): void {
  const startMs = performance.now();
  let progressMs = startMs;
  for (let before = remaining(); before > 0;) {
    const nowMs = performance.now();
    if (nowMs - progressMs > FLUSH_STALL_MS || nowMs - startMs > FLUSH_MS_MAX) return;
    blockFor(1);
    const after = remaining();
    if (after !== before) progressMs = performance.now();
    before = after;
  }
}

/** Writes lines to a non-blocking descriptor, and buffers those that it does not accept. */
export class DescriptorOutput implements LogOutput {
  dropped = 0;
  readonly #fd: number;
  readonly #release: () => void;
  readonly #lines: Buffer[] = [];
  #bytes = 0;
  #retry: NodeJS.Timeout | undefined;
  #isClosed = false;

  /** `release` closes the descriptor, if it belongs to this output. */
  constructor(fd: number, release = (): void => {}) {
    this.#fd = fd;
    this.#release = release;
  }

  write(line: string, isLast: boolean): void {
    const bytes = Buffer.from(line);
    const fits = isLast || this.#bytes === 0 || this.#bytes + bytes.length <= BUFFER_BYTES_MAX;
    if (this.#isClosed || !fits) {
      this.dropped++;
      return;
    }
    this.#lines.push(bytes);
    this.#bytes += bytes.length;
    this.drain();
  }

  /** Writes what the descriptor accepts; returns the number of bytes that remain. */
  drain(): number {
    for (let first = this.#lines[0]; first !== undefined; first = this.#lines[0]) {
      let written = first.length;
      try {
        written = writeSync(this.#fd, first);
      } catch (error) {
        if (errorCode(error) === "EAGAIN") break;
        this.dropped++;
      }
      this.#bytes -= written;
      if (written < first.length) this.#lines[0] = first.subarray(written);
      else this.#lines.shift();
    }
    if (this.#bytes > 0) this.#retry ??= setTimeout(() => this.#retryNow(), RETRY_MS).unref();
    return this.#bytes;
  }

  #retryNow(): void {
    this.#retry = undefined;
    this.drain();
  }

  flush(): void {
    blockUntilDone(() => this.drain());
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.dropped += this.#lines.splice(0).length;
    this.#bytes = 0;
    this.#release();
  }
}
