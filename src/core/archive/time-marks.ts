// SPDX-License-Identifier: Apache-2.0

/** A minute of marks at one per millisecond; beyond that they are thinned out. */
const MARKS_MAX = 65_536;
/** A mark is *late* if its entries may have been committed more than this long before its time. */
export const LATE_MS = 2000;

/** By this time a member had applied this entry, and its store had this revision. */
export interface TimeMark {
  readonly index: number;
  readonly revision: number;
  readonly unixMs: number;
  /** Only in a late mark: the entries since the previous mark were committed after this time, which may be 0. */
  readonly earliestMs?: number | undefined;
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
    const dropped = this.#marks.at(-1)?.unixMs === mark.unixMs ? this.#marks.pop() : undefined;
    this.#marks.push(replacing(dropped, mark));
    if (this.#marks.length <= MARKS_MAX) return;
    this.#marks = this.#marks.flatMap((each, at, all) =>
      at % 2 ? [] : replacing(all[at - 1], each),
    );
  }

  /** Removes and returns the marks up to this entry. */
  take(index: number): TimeMark[] {
    return this.#marks.splice(0, this.#marks.findLastIndex((mark) => mark.index <= index) + 1);
  }
}

/** A mark that also stands for the entries of the previous one, and so may become late. */
function replacing(dropped: TimeMark | undefined, mark: TimeMark): TimeMark {
  if (dropped === undefined) return mark;
  const earliestMs = dropped.earliestMs ?? Math.min(dropped.unixMs, mark.earliestMs ?? Infinity);
  return mark.unixMs - earliestMs > LATE_MS ? { ...mark, earliestMs } : mark;
}
