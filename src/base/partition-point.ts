// SPDX-License-Identifier: Apache-2.0

/** How many items are below a point, by binary search. `isBelow` must be true for a prefix of them. */
export function partitionPoint<T>(items: ArrayLike<T>, isBelow: (item: T) => boolean): number {
  let [low, high] = [0, items.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isBelow(items[middle] as T)) low = middle + 1;
    else high = middle;
  }
  return low;
}
