// SPDX-License-Identifier: Apache-2.0

/** The entries from this index on have this term, up to the next run. */
export interface TermRun {
  readonly from: number;
  readonly term: number;
}

/** The term at an index; undefined before all known entries. */
export function termAt(runs: readonly TermRun[], index: number): number | undefined {
  return runs.findLast(({ from }) => from <= index)?.term;
}

/** Terms of the entries of a WAL, kept as runs: one per election, not per entry. */
export class TermRuns {
  list: TermRun[] = [];

  /** The entry at `index` has this term, and everything known from there on is invalid. */
  set(index: number, term: number): void {
    while ((this.list.at(-1)?.from ?? 0) >= index) this.list.pop();
    if (this.list.at(-1)?.term !== term) this.list.push({ from: index, term });
  }

  at(index: number): number | undefined {
    return termAt(this.list, index);
  }

  clear(): void {
    this.list = [];
  }
}
