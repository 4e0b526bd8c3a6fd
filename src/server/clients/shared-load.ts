// SPDX-License-Identifier: Apache-2.0

import { HeldBytes } from "../h2/index.ts";

/** A `SharedLoad` as it is passed to another thread. */
export interface SharedLoadMemory {
  readonly held: SharedArrayBuffer;
  readonly waiting: SharedArrayBuffer;
  readonly busy: SharedArrayBuffer;
  readonly heldBytesMax: number;
}

/** What all threads that serve clients know of the member's load. */
export class SharedLoad {
  readonly memory: SharedLoadMemory;
  readonly held: HeldBytes;
  /** Requests that wait in the queues of connections. */
  readonly waiting: HeldBytes;
  readonly #busy: Int32Array;

  constructor(memory: SharedLoadMemory) {
    this.memory = memory;
    this.held = new HeldBytes(memory.held);
    this.waiting = new HeldBytes(memory.waiting);
    this.#busy = new Int32Array(memory.busy);
  }

  static create(heldBytesMax: number): SharedLoad {
    const busy = new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT);
    return new SharedLoad({
      held: new HeldBytes().memory,
      waiting: new HeldBytes().memory,
      busy,
      heldBytesMax,
    });
  }

  /** Memory that responses may still take. */
  get freeBytes(): number {
    return this.memory.heldBytesMax - this.held.total;
  }

  /** Whether the main thread has enough work; only that thread sets it. */
  get isBusy(): boolean {
    return Atomics.load(this.#busy, 0) === 1;
  }

  set isBusy(isBusy: boolean) {
    Atomics.store(this.#busy, 0, isBusy ? 1 : 0);
  }
}
