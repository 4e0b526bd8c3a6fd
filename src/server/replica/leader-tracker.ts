// SPDX-License-Identifier: Apache-2.0

import { setMaxListeners } from "node:events";
import { type BasicStatus, NONE } from "../../core/raft/index.ts";

/** Tells those who wait for a leader's response that another leader has taken over. */
export class LeaderTracker {
  readonly #status: () => Pick<BasicStatus, "leader" | "term">;
  /** The leader at the last `check`. */
  leader = NONE;
  /** The last term in which this member knew a leader; 0 before the first. */
  term = 0;
  /** Called whenever `reelection` resolves. */
  readonly listeners: (() => void)[] = [];
  #reelection = Promise.withResolvers<void>();
  #leadership: { readonly leader: bigint; readonly controller: AbortController } | undefined;

  constructor(status: () => Pick<BasicStatus, "leader" | "term">) {
    this.#status = status;
  }

  /** Aborted when another member takes over from the current leader. */
  get signal(): AbortSignal {
    if (this.#leadership === undefined) {
      this.#leadership = { leader: this.#status().leader, controller: new AbortController() };
      setMaxListeners(0, this.#leadership.controller.signal);
    }
    return this.#leadership.controller.signal;
  }

  /** Resolves when a leader of a later term succeeds a known leader, even if it is the same member. */
  get reelection(): Promise<void> {
    return this.#reelection.promise;
  }

  /** Call this after each event-loop iteration. */
  check(): void {
    const { leader, term } = this.#status();
    if (leader !== NONE && term !== this.term) {
      if (this.term > 0) {
        this.#reelection.resolve();
        this.#reelection = Promise.withResolvers();
        for (const listener of this.listeners) listener();
      }
      this.term = term;
    }
    if (leader === this.leader) return;
    this.leader = leader;
    if (leader === NONE || leader === this.#leadership?.leader) return;
    this.#leadership?.controller.abort();
    this.#leadership = undefined;
  }
}
