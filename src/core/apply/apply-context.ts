// SPDX-License-Identifier: Apache-2.0

import type { KvView } from "../mvcc/index.ts";

/** Heap that a pair in a result needs besides its bytes. */
const PAIR_OVERHEAD_BYTES = 128;

/** The memory that a pair in a result occupies. */
export function heldBytesOf({ start, end }: KvView): number {
  return end - start + PAIR_OVERHEAD_BYTES;
}

/**
 * How this member executes one request. Neither the size of steps nor the response has any effect on
 * the state or on errors.
 */
export class ApplyContext {
  readonly keysPerStep: number;
  readonly responseBytesMax: number;
  #bytesLeft: number;

  /** @param responseBytesMax memory for the pairs in the response; 0 if no client waits for it */
  constructor(keysPerStep: number, responseBytesMax: number) {
    this.keysPerStep = keysPerStep;
    this.#bytesLeft = responseBytesMax;
    this.responseBytesMax = responseBytesMax;
  }

  /** Whether pairs are still read for the response. */
  get wantsPairs(): boolean {
    return this.responseBytesMax > 0 && this.#bytesLeft >= 0;
  }

  get isResponseTooLarge(): boolean {
    return this.#bytesLeft < 0;
  }

  /** Counts memory of the response. */
  hold(bytes: number): void {
    this.#bytesLeft -= bytes;
  }
}
