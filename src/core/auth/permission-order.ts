// SPDX-License-Identifier: Apache-2.0
//
// etcd appends a new permission to a role, and sorts the role by key with Go's unstable sort. A later grant
// replaces only the first permission with its key, so the order of equal keys decides who may write. All
// members must therefore arrive at etcd's order.
//
// Go's sort is pattern-defeating quicksort (Orson Peters, 2021). For a sorted list with one item appended,
// it inserts that item behind its equals, unless the list has 13 to 49 items. So this file has only the
// steps that such a short list can reach. Go does not promise the order: `test/interop/security/role-order.test.ts`
// compares it with each supported etcd.

/** A range of at most so many items is sorted by insertion. */
const INSERTED_MAX = 12;
/** From this length on, the sort moves a few misplaced items instead of partitioning. */
const SHIFTED_MIN = 50;

const bitLength = (count: number): number => 32 - Math.clz32(count);

/** `sorted` with `added`, in the order in which Go's `sort.Sort` leaves them. */
export function withSortedIn<T>(
  sorted: readonly T[],
  added: T,
  compare: (a: T, b: T) => number,
): T[] {
  const items = [...sorted, added];
  if (items.length >= SHIFTED_MIN) return items.sort(compare);
  new ShortSort(items, compare).sort(0, items.length, bitLength(items.length));
  return items;
}

/** Ranges include their start and exclude their end. */
class ShortSort<T> {
  readonly #items: T[];
  readonly #compare: (a: T, b: T) => number;

  constructor(items: T[], compare: (a: T, b: T) => number) {
    this.#items = items;
    this.#compare = compare;
  }

  /** `badSplitsLeft` bounds the unbalanced partitions, after which heapsort takes over. */
  sort(
    start: number,
    end: number,
    badSplitsLeft: number,
    last = { wasBalanced: true, wasInPlace: true },
  ): void {
    const length = end - start;
    if (length <= INSERTED_MAX) {
      this.#items.splice(start, length, ...this.#items.slice(start, end).sort(this.#compare));
      return;
    }
    if (badSplitsLeft === 0) return this.#heapsort(start, length);
    if (!last.wasBalanced) this.#shuffleMiddle(start, length);
    const left = last.wasBalanced ? badSplitsLeft : badSplitsLeft - 1;
    const { pivot, isAscending } = this.#medianOfQuartiles(start, length);
    if (last.wasBalanced && last.wasInPlace && isAscending && this.#isSorted(start, end)) return;
    // The item before the range is an earlier pivot. If this one equals it, no item is smaller.
    const isLeast = start > 0 && !this.#isLess(start - 1, pivot);
    this.#swap(start, pivot);
    if (isLeast) {
      const { boundary } = this.#partition(start + 1, end, (at) => !this.#isLess(start, at));
      return this.sort(boundary, end, left, last);
    }
    const { boundary, wasInPlace } = this.#partition(start + 1, end, (at) =>
      this.#isLess(at, start),
    );
    const middle = boundary - 1;
    this.#swap(start, middle);
    const [below, above] = [middle - start, end - middle];
    const split = { wasBalanced: Math.min(below, above) >= length >> 3, wasInPlace };
    // Only the larger part inherits what this split has shown.
    this.sort(start, middle, left, below < above ? undefined : split);
    this.sort(boundary, end, left, below < above ? split : undefined);
  }

  /** Moves the items for which `isLow` holds before the others, by exchanges from both ends. */
  #partition(start: number, end: number, isLow: (at: number) => boolean) {
    let [low, high, wasInPlace] = [start, end - 1, true];
    for (;;) {
      while (low <= high && isLow(low)) low++;
      while (low <= high && !isLow(high)) high--;
      if (low > high) return { boundary: low, wasInPlace };
      this.#swap(low++, high--);
      wasInPlace = false;
    }
  }

  #medianOfQuartiles(start: number, length: number): { pivot: number; isAscending: boolean } {
    const quartiles = [1, 2, 3].map((part) => start + part * (length >> 2));
    const ordered = quartiles.toSorted((a, b) => this.#compareAt(a, b));
    return {
      pivot: ordered[1] ?? start,
      isAscending: ordered.every((at, rank) => at === quartiles[rank]),
    };
  }

  /** Exchanges three items in the middle with others, which a xorshift generator chooses from the length. */
  #shuffleMiddle(start: number, length: number): void {
    let random = BigInt(length);
    for (const offset of [-1, 0, 1]) {
      random = BigInt.asUintN(64, random ^ (random << 13n));
      random ^= random >> 7n;
      random = BigInt.asUintN(64, random ^ (random << 17n));
      const other = Number(BigInt.asUintN(bitLength(length), random)) % length;
      this.#swap(start + 2 * (length >> 2) + offset, start + other);
    }
  }

  #heapsort(start: number, length: number): void {
    const sink = (root: number, size: number): void => {
      let child = 2 * root + 1;
      if (child + 1 < size && this.#isLess(start + child, start + child + 1)) child++;
      if (child >= size || !this.#isLess(start + root, start + child)) return;
      this.#swap(start + root, start + child);
      sink(child, size);
    };
    for (let root = (length - 1) >> 1; root >= 0; root--) sink(root, length);
    for (let size = length - 1; size > 0; size--) {
      this.#swap(start, start + size);
      sink(0, size);
    }
  }

  #isSorted(start: number, end: number): boolean {
    for (let at = start + 1; at < end; at++) if (this.#isLess(at, at - 1)) return false;
    return true;
  }

  #compareAt(a: number, b: number): number {
    return this.#compare(this.#items[a] as T, this.#items[b] as T);
  }

  #isLess(a: number, b: number): boolean {
    return this.#compareAt(a, b) < 0;
  }

  #swap(a: number, b: number): void {
    const items = this.#items;
    [items[a], items[b]] = [items[b] as T, items[a] as T];
  }
}
