// SPDX-License-Identifier: Apache-2.0
//
// The time between writes. An archive and an etcdx member know the time of each write, but upstream etcd
// does not. There, the times that Kubernetes records in its objects give a lower bound for all later
// writes, and an upper bound for all earlier ones. So a pause counts only if such times prove it.

/** When something has happened at the latest; undefined until a later write shows a time. */
export interface Moment {
  unixMs: number | undefined;
  readonly revision: number;
}

export class WriteClock {
  /** The time of the present write at the earliest; 0 before the first known time. */
  nowMs = 0;
  /** Whether `nowMs` is the time of the present write itself. */
  isExact = false;
  #revision = 0;
  #moment: Moment | undefined;
  #open: Moment[] = [];

  /** @param unixMs 0 if the write has no time */
  advance(revision: number, unixMs: number): void {
    [this.#revision, this.#moment, this.isExact] = [revision, undefined, unixMs > 0];
    if (unixMs > 0) this.observe(unixMs);
  }

  /** A time that the present write has recorded. */
  observe(unixMs: number): void {
    if (!(unixMs >= this.nowMs)) return;
    this.nowMs = unixMs;
    for (const moment of this.#open.splice(0)) moment.unixMs = unixMs;
    this.#moment = { unixMs, revision: this.#revision };
  }

  /** The moment of the present write. */
  get moment(): Moment {
    if (this.#moment !== undefined) return this.#moment;
    this.#moment = { unixMs: undefined, revision: this.#revision };
    // Without any time, a moment is never closed.
    if (this.nowMs > 0) this.#open.push(this.#moment);
    return this.#moment;
  }

  /** The time that has passed for certain. */
  sinceMs({ unixMs = this.nowMs }: Moment): number {
    return this.nowMs - unixMs;
  }

  revisionsSince({ revision }: Moment): number {
    return this.#revision - revision;
  }
}
