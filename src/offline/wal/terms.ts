// SPDX-License-Identifier: Apache-2.0

/** Terms of the entries of a WAL, kept as runs: one per election, not per entry. */
export class TermRuns {
  #runs: { readonly from: number; readonly term: number }[] = [];

  /** The entry at `index` has this term, and everything known from there on is invalid. */
  set(index: number, term: number): void {
    while ((this.#runs.at(-1)?.from ?? 0) >= index) this.#runs.pop();
    if (this.#runs.at(-1)?.term !== term) this.#runs.push({ from: index, term });
  }

  /** The term at an index in the WAL; undefined before all known entries. */
  at(index: number): number | undefined {
    return this.#runs.findLast(({ from }) => from <= index)?.term;
  }

  clear(): void {
    this.#runs = [];
  }
}
