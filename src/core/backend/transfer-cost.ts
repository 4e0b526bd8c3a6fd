// SPDX-License-Identifier: Apache-2.0
//
// A snapshot is streamed from a pinned view, which keeps freed pages from being reused. This decides
// when a slow transfer has cost too much disk space, and must end (ADR 67).

import { type FileUsage, inheritedUseBytes, needsDefragment } from "./file-bound.ts";
import { DISK_RESERVE_BYTES, TRANSFER_FREE_SHARE_MAX } from "./limits.ts";

export interface TransferRoom {
  readonly diskFreeBytes: () => number;
  /** A member that never gets a whole Raft snapshot cannot catch up, so only the disk limits that. */
  readonly isForMember: boolean;
}

export class TransferCost {
  readonly #room: TransferRoom;
  readonly #inheritedBytes: number;
  #fileBytes: number;
  #costBytes = 0;

  /** `usage` is that of the moment when the view was opened. */
  constructor({ fileBytes }: FileUsage, room: TransferRoom) {
    this.#room = room;
    this.#fileBytes = fileBytes;
    this.#inheritedBytes = inheritedUseBytes(fileBytes, -1);
  }

  /** Why the transfer must end, if so. Call it regularly. */
  problem({ fileBytes, highestUsedBytes }: FileUsage): string | undefined {
    // A smaller file has replaced the previous one, which stays on the disk only for the view.
    this.#costBytes += fileBytes < this.#fileBytes ? this.#fileBytes : fileBytes - this.#fileBytes;
    this.#fileBytes = fileBytes;
    if (this.#costBytes === 0) return undefined;
    const freeBytes = this.#room.diskFreeBytes();
    if (freeBytes < DISK_RESERVE_BYTES && this.#costBytes > TRANSFER_FREE_SHARE_MAX * freeBytes) {
      return "canceled, because the store's file grows during the transfer and its disk is almost full; free disk space on the member";
    }
    const usage = { fileBytes, highestUsedBytes: Math.max(highestUsedBytes, this.#inheritedBytes) };
    if (this.#room.isForMember || !needsDefragment(usage)) return undefined;
    return "canceled, because the store's file has grown too much during the transfer; use a faster connection, or a time with fewer writes";
  }
}
