// SPDX-License-Identifier: Apache-2.0

export type Weight = "bad" | "good" | "plain";

export interface ClusterEvent {
  readonly atMs: number;
  readonly text: string;
  readonly weight: Weight;
}

// More than any screen shows; the oldest are dropped first.
const EVENTS_MAX = 1000;

/** The cluster's events since the start. */
export class EventLog {
  readonly sinceMs: number;
  readonly #events: ClusterEvent[] = [];

  constructor(sinceMs: number) {
    this.sinceMs = sinceMs;
  }

  add(atMs: number, text: string, weight: Weight = "plain"): void {
    this.#events.push({ atMs, text, weight });
    if (this.#events.length > EVENTS_MAX) this.#events.shift();
  }

  /** The last events, oldest first. */
  last(count: number): readonly ClusterEvent[] {
    return count <= 0 ? [] : this.#events.slice(-count);
  }
}
