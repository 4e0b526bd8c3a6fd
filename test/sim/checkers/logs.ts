// SPDX-License-Identifier: Apache-2.0

import { crc32c } from "../../../src/base/crc32c.ts";
import type { Entry } from "../../../src/core/raft/index.ts";
import type { Coverage } from "../coverage.ts";
import { expectThat } from "../failure.ts";
import type { MemberLog } from "./member-log.ts";

/** The entry with an index and term, which must be the same in all logs. */
interface Known {
  readonly previousTerm: number;
  readonly content: string;
  readonly entry: Entry;
}

/** Checks log matching, leader completeness, and that committed entries never change. */
export class LogChecker {
  readonly #coverage: Coverage;
  readonly #entries = new Map<string, Known>();
  /** The terms of committed entries, by index. */
  readonly #committed = new Map<number, number>();
  /** The term of the member that first knew the entry to be committed, by index. */
  readonly #committedIn = new Map<number, number>();
  #committedIndex = 0;
  readonly #logs: () => Iterable<MemberLog>;
  readonly #onCommitted: (entry: Entry) => void;

  constructor(
    coverage: Coverage,
    logs: () => Iterable<MemberLog>,
    onCommitted: (entry: Entry) => void,
  ) {
    this.#onCommitted = onCommitted;
    this.#coverage = coverage;
    this.#logs = logs;
  }

  /** The highest index that any member knows to be committed. */
  get committedIndex(): number {
    return this.#committedIndex;
  }

  /** The entry that this log has at the index, unless a snapshot has replaced it. */
  entryOf(log: MemberLog, index: number): Entry | undefined {
    return this.#entries.get(`${index}/${log.term(index)}`)?.entry;
  }

  /**
   * Called before a member stores entries. By induction it is enough to compare each entry and the
   * term before it: two logs with an equal entry are equal up to that entry.
   */
  onAppend(log: MemberLog, entries: readonly Entry[]): void {
    for (const entry of entries) {
      const { index, term, type, data } = entry;
      const previousTerm = log.term(index - 1) ?? 0;
      const key = `${index}/${term}`;
      const content = `${type}:${data.length}:${crc32c(data)}`;
      const known = this.#entries.get(key);
      if (known === undefined) this.#entries.set(key, { previousTerm, content, entry });
      else {
        expectThat(
          known.content === content && known.previousTerm === previousTerm,
          "log matching",
          () => `${log.name} has another entry ${key}, or another one before it`,
        );
      }
      const replaced = log.term(index);
      if (replaced !== undefined && replaced !== term) this.#onReplaced(log, index, term);
      log.append(index, term);
    }
  }

  #onReplaced(log: MemberLog, index: number, term: number): void {
    this.#coverage.saw("entries of a deposed leader were replaced");
    expectThat(
      index > this.committedIndex || this.#committed.get(index) === term,
      "log matching",
      () => `${log.name} replaces the committed entry ${index}`,
    );
  }

  /** The commit index of a member in term `knownIn` has advanced. */
  onCommit(log: MemberLog, from: number, to: number, knownIn: number): void {
    for (let index = Math.max(from + 1, log.base); index <= Math.min(to, log.lastIndex); index++) {
      const term = log.term(index);
      const known = this.#committed.get(index);
      // Entries replaced by a snapshot are not in the log: the states are compared instead.
      if (term === undefined) continue;
      if (known !== undefined) {
        expectThat(
          known === term,
          "leader completeness",
          () => `entry ${index} was committed in term ${known}, and again in term ${term}`,
        );
      } else {
        this.#committed.set(index, term);
        this.#committedIn.set(index, knownIn);
        this.#committedIndex = Math.max(this.#committedIndex, index);
        this.#checkLaterLeaders(index, term);
        const first = this.#entries.get(`${index}/${term}`);
        if (first !== undefined) this.#onCommitted(first.entry);
      }
    }
  }

  /** Leaders of terms after that of the commit must have the entry from the start of their term. */
  #checkLaterLeaders(index: number, term: number): void {
    for (const log of this.#logs()) {
      if (!this.#leadsLater(log, index)) continue;
      this.#expectHeld(log, index, term);
    }
  }

  /** A new leader must have all entries that were committed in earlier terms. */
  onElected(log: MemberLog): void {
    for (const [index, term] of this.#committed) {
      if (this.#leadsLater(log, index)) this.#expectHeld(log, index, term);
    }
  }

  /** A leader of an earlier term may continue for a while, and may even win its election late. */
  #leadsLater(log: MemberLog, index: number): boolean {
    return (log.leadsTerm ?? 0) > (this.#committedIn.get(index) ?? 0);
  }

  #expectHeld(log: MemberLog, index: number, term: number): void {
    if (index <= log.base) return;
    expectThat(
      log.term(index) === term,
      "leader completeness",
      () => `${log.name} leads without the committed entry ${index} of term ${term}`,
    );
  }
}
