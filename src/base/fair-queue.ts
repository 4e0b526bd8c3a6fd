// SPDX-License-Identifier: Apache-2.0

import { Fifo } from "./fifo.ts";

/** A queue per owner; the owners take turns. */
export class FairQueue<T extends object> {
  length = 0;
  /** In the order of their turns; none is empty. */
  readonly #queues = new Map<string, Fifo<T>>();

  lengthOf(owner: string): number {
    return this.#queues.get(owner)?.length ?? 0;
  }

  push(owner: string, item: T): void {
    const queue = this.#queues.get(owner) ?? new Fifo<T>();
    this.#queues.set(owner, queue);
    queue.push(item);
    this.length++;
  }

  shift(): T | undefined {
    for (const [owner, queue] of this.#queues) {
      const item = queue.shift();
      this.#queues.delete(owner);
      if (queue.length > 0) this.#queues.set(owner, queue);
      this.length--;
      return item;
    }
    return undefined;
  }
}
