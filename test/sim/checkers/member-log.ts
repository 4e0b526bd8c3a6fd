// SPDX-License-Identifier: Apache-2.0

import type { Entry, HardState } from "../../../src/core/raft/index.ts";

/**
 * The checkers' copy of one member's log: the terms by index, and how much of it the member has
 * acknowledged as durable. Survives the member's crashes.
 */
export class MemberLog {
  readonly name: string;
  /** Entries up to this index are covered by a snapshot of the store. */
  base = 0;
  /** The term of the entry at `base`. */
  baseTerm = 0;
  /** Set while the member leads. */
  leadsTerm: number | undefined;
  /** Entries, term and vote that the member has acknowledged as durable. */
  safeIndex = 0;
  safeTerm = 0;
  safeVote = 0n;
  /** The commit index in the member's current run. */
  commit = 0;
  /** The last entry of the latest commit that the store has begun. */
  storeIndex = 0;
  /** An array cannot have indexes beyond 2^32. */
  readonly #terms = new Map<number, number>();
  #lastEntry = 0;

  constructor(name: string) {
    this.name = name;
  }

  get lastIndex(): number {
    return Math.max(this.base, this.#lastEntry);
  }

  term(index: number): number | undefined {
    return index === this.base ? this.baseTerm : this.#terms.get(index);
  }

  /** Stores an entry; if it replaces one, truncates the log after it. */
  append(index: number, term: number): void {
    this.truncate(this.#terms.get(index) === term ? index : index - 1);
    this.#terms.set(index, term);
    this.#lastEntry = index;
  }

  truncate(lastIndex: number): void {
    while (this.#lastEntry > lastIndex) this.#terms.delete(this.#lastEntry--);
    this.safeIndex = Math.min(this.safeIndex, lastIndex);
  }

  /**
   * Entries and the hard state, if any, are durable; some entries may have been replaced already.
   */
  safe(entries: readonly Entry[], hardState: HardState | undefined): void {
    const last = entries.findLast(({ index, term }) => this.#terms.get(index) === term);
    if (last !== undefined) this.safeIndex = Math.max(this.safeIndex, last.index);
    if (hardState === undefined) return;
    this.safeTerm = hardState.term;
    this.safeVote = hardState.vote;
  }

  /** A snapshot has replaced the log. */
  restore(index: number, term: number): void {
    this.#terms.clear();
    this.#lastEntry = 0;
    this.base = index;
    this.baseTerm = term;
    this.safeIndex = Math.max(index, 0);
  }

  /** The log as it was read at a start. */
  reread(base: number, baseTerm: number, terms: readonly { index: number; term: number }[]): void {
    this.#terms.clear();
    this.#lastEntry = terms.at(-1)?.index ?? 0;
    this.base = base;
    this.baseTerm = baseTerm;
    for (const { index, term } of terms) this.#terms.set(index, term);
    this.safeIndex = this.lastIndex;
    this.leadsTerm = undefined;
  }
}
