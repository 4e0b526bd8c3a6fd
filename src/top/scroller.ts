// SPDX-License-Identifier: Apache-2.0

import { type Row, row } from "./row.ts";
import type { Hint } from "./screen.ts";
import type { Key } from "./terminal/keys.ts";
import { countText } from "./text.ts";

/** The keys that scroll by half the height, with their directions. */
const SCROLLING: ReadonlyMap<Key, number> = new Map([
  ["J", 1],
  ["K", -1],
]);

/** The visible part of the details beside or below a list. */
export class Scroller {
  #first = 0;
  /** The number of rows that do not fit. */
  #overflow = 0;
  #height = 1;

  /** False for other keys. */
  press(key: Key): boolean {
    const direction = SCROLLING.get(key);
    if (direction === undefined) return false;
    const first = this.#first + direction * Math.ceil(this.#height / 2);
    this.#first = Math.max(Math.min(first, this.#overflow), 0);
    return true;
  }

  reset(): void {
    this.#first = 0;
  }

  hints(): Hint[] {
    return this.#overflow === 0
      ? []
      : [
          ["J", "scroll down"],
          ["K", "up"],
        ];
  }

  /** The last row tells if more follow. */
  inSight(rows: readonly Row[], height: number): Row[] {
    [this.#overflow, this.#height] = [Math.max(rows.length - height, 0), height];
    this.#first = Math.min(this.#first, this.#overflow);
    const [seen, more] = [
      rows.slice(this.#first, this.#first + height),
      this.#overflow - this.#first,
    ];
    return more > 0
      ? seen.with(-1, row(`@ ${countText(more + 1)} more rows`, { color: "cyan" }))
      : seen;
  }
}
