// SPDX-License-Identifier: Apache-2.0

/** An object with output to flush. */
export interface Flushable {
  flush(): void;
  /** Flushes output that was waiting for more. */
  flushDelayed(): void;
}

/** The longest time that output waits for more. */
export const DELAY_MS_MAX = 10;

/**
 * Flushes all outputs once at the end of the turn: answers that become ready together leave their
 * connection in one write.
 */
export class FlushQueue {
  #due: Flushable[] = [];
  readonly #delayed = new Set<Flushable>();
  readonly #run = (): void => {
    const due = this.#due;
    this.#due = [];
    for (const output of due) output.flush();
  };

  add(output: Flushable): void {
    if (this.#due.push(output) === 1) process.nextTick(this.#run);
  }

  /** All delayed outputs share one timer. */
  delay(output: Flushable): void {
    if (this.#delayed.size === 0) setTimeout(this.#runDelayed, DELAY_MS_MAX).unref();
    this.#delayed.add(output);
  }

  readonly #runDelayed = (): void => {
    for (const output of this.#delayed) output.flushDelayed();
    this.#delayed.clear();
  };
}
