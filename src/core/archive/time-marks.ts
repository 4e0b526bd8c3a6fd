// SPDX-License-Identifier: Apache-2.0

/** A minute of marks at one per millisecond; beyond that they are thinned out. */
const MARKS_MAX = 65_536;

/** By this time a member had applied this entry, and its store had this revision. */
export interface TimeMark {
  readonly index: number;
  readonly revision: number;
  readonly unixMs: number;
}

/** Marks by increasing index. Dropping one only makes the time of its entries later. */
export class TimeMarks {
  #marks: TimeMark[] = [];
  #lastIndex = 0;

  get lastIndex(): number {
    return this.#lastIndex;
  }

  get all(): readonly TimeMark[] {
    return this.#marks;
  }

  add(mark: TimeMark): void {
    if (mark.index <= this.#lastIndex) return;
    this.#lastIndex = mark.index;
    if (this.#marks.at(-1)?.unixMs === mark.unixMs) this.#marks.pop();
    if (this.#marks.length >= MARKS_MAX) this.#marks = this.#marks.filter((_, at) => at % 2 === 0);
    this.#marks.push(mark);
  }

  /** Removes and returns the marks up to this entry. */
  take(index: number): TimeMark[] {
    return this.#marks.splice(0, this.#marks.findLastIndex((mark) => mark.index <= index) + 1);
  }
}
