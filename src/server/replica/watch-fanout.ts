// SPDX-License-Identifier: Apache-2.0

import type { StoredEvent, WatchHub } from "../../core/mvcc/watch/index.ts";

/** Calls back in a later event-loop iteration, after pending input was handled. */
export type Defer = (run: () => void) => void;

/** Called with the time spent on sending; a single response is too short to be measured. */
export interface SendingObserver {
  nowMs(): number;
  /** This many responses, at least one, with this many events took this long together. */
  sent(tookMs: number, responses: number, events: number): void;
}

/**
 * Passes events from the loop to the watch hub and runs the hub's steps: while watchers lag, one
 * bounded step per event-loop iteration, so that catching up never blocks requests.
 */
export class WatchFanout {
  readonly #hub: WatchHub;
  readonly #defer: Defer;
  readonly #observer: SendingObserver | undefined;
  #scheduled = false;
  #stopped = false;

  constructor(hub: WatchHub, defer: Defer, observer?: SendingObserver) {
    this.#hub = hub;
    this.#defer = defer;
    this.#observer = observer;
  }

  /** An apply batch changed the store: its events, by main, then sub. */
  onApplied(events: readonly StoredEvent[]): void {
    this.#timed(() => this.#hub.notify(events));
    this.wake();
  }

  /** The store was replaced by a snapshot from the leader. */
  onRestored(): void {
    this.#hub.restore();
    this.wake();
  }

  /** Call this whenever the hub may have new work: a new watcher, a stream that drained. */
  wake(): void {
    if (this.#scheduled || this.#stopped || !this.#hub.hasWork()) return;
    this.#scheduled = true;
    this.#defer(() => {
      this.#scheduled = false;
      if (this.#stopped) return;
      this.#timed(() => this.#hub.step());
      this.wake();
    });
  }

  #timed(work: () => void): void {
    const observer = this.#observer;
    if (observer === undefined) return work();
    const before = this.#hub.stats();
    const beganMs = observer.nowMs();
    work();
    const { responsesSentCount, eventsSentCount } = this.#hub.stats();
    const responses = responsesSentCount - before.responsesSentCount;
    if (responses === 0) return;
    const events = eventsSentCount - before.eventsSentCount;
    observer.sent(observer.nowMs() - beganMs, responses, events);
  }

  /** No more steps run. */
  stop(): void {
    this.#stopped = true;
  }
}
