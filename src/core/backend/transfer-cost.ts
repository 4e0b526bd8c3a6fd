// SPDX-License-Identifier: Apache-2.0
//
// A snapshot is streamed from a pinned view, which keeps freed pages from being reused. This decides
// when a slow transfer has cost too much disk space, and must end (ADR 67).

import { DISK_RESERVE_BYTES, TRANSFER_FREE_SHARE_MAX } from "./limits.ts";

export class TransferCost {
  readonly #diskFreeBytes: () => number;
  #fileBytes: number;
  #costBytes = 0;

  /** `fileBytes` is the size of the store's file when the view was opened. */
  constructor(fileBytes: number, diskFreeBytes: () => number) {
    this.#fileBytes = fileBytes;
    this.#diskFreeBytes = diskFreeBytes;
  }

  /** Why the transfer must end, if so. Call it regularly. */
  problem(fileBytes: number): string | undefined {
    // A smaller file has replaced the previous one, which stays on the disk only for the view.
    this.#costBytes += fileBytes < this.#fileBytes ? this.#fileBytes : fileBytes - this.#fileBytes;
    this.#fileBytes = fileBytes;
    if (this.#costBytes === 0) return undefined;
    const freeBytes = this.#diskFreeBytes();
    return freeBytes < DISK_RESERVE_BYTES && this.#costBytes > TRANSFER_FREE_SHARE_MAX * freeBytes
      ? "canceled, because the store's file grows during the transfer and its disk is almost full; free disk space on the member"
      : undefined;
  }
}
