// SPDX-License-Identifier: Apache-2.0

import { CHUNK_BYTES, type OperationLog } from "./operation-log.ts";

/** Number of packs kept for reuse; larger sends allocate new memory. */
export const SPARE_MEMORIES_MAX = 8;

/** Packed operations for another thread. */
export interface PackedOperations {
  readonly memory: ArrayBuffer;
  readonly usedBytes: number;
}

/**
 * Copies logs into reused memory: it goes to the writer thread full and comes back empty. New
 * memory for each commit would be garbage outside the heap, a few MB a second under load, which
 * triggers long collections in either thread.
 */
export class OperationPacker {
  readonly #spare: ArrayBuffer[] = [];

  /** Packs chunks from `first` on, as many as one copy should take; `next` is the next chunk. */
  pack(
    log: OperationLog,
    first: number,
  ): { readonly pack: PackedOperations; readonly next: number } {
    const firstBytes = log.chunk(first).length;
    const memory = firstBytes > CHUNK_BYTES ? new ArrayBuffer(firstBytes) : this.#take();
    const target = new Uint8Array(memory);
    let usedBytes = 0;
    let next = first;
    while (next < log.chunkCount) {
      const bytes = log.chunk(next);
      if (usedBytes + bytes.length > target.length) break;
      target.set(bytes, usedBytes);
      usedBytes += bytes.length;
      next++;
    }
    return { pack: { memory, usedBytes }, next };
  }

  takeBack(spare: readonly ArrayBuffer[]): void {
    this.#spare.push(...spare.slice(0, SPARE_MEMORIES_MAX - this.#spare.length));
  }

  #take(): ArrayBuffer {
    return this.#spare.pop() ?? new ArrayBuffer(CHUNK_BYTES);
  }
}

/** The packs whose memory is worth sending back. */
export function spareOf(packs: readonly Uint8Array<ArrayBuffer>[]): ArrayBuffer[] {
  const memories = packs.map(({ buffer }) => buffer);
  return memories
    .filter(({ byteLength }) => byteLength === CHUNK_BYTES)
    .slice(0, SPARE_MEMORIES_MAX);
}
