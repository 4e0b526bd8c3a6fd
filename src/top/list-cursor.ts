// SPDX-License-Identifier: Apache-2.0

import { type Click, listRow, type Row } from "./row.ts";
import type { Key } from "./terminal/keys.ts";

/** The selected row of a list, and its visible part. */
export class ListCursor {
  at = 0;
  #first = 0;
  #height = 1;
  readonly #clicked: () => void;

  /** Calls `clicked` after each click on a row. */
  constructor(clicked: () => void = () => undefined) {
    this.#clicked = clicked;
  }

  /** Moves the cursor; false for other keys. */
  press(key: Key, count: number): boolean {
    const steps: Readonly<Record<Key, number>> = {
      "<up>": -1,
      k: -1,
      "<down>": 1,
      j: 1,
      "<page up>": -this.#height,
      "<ctrl b>": -this.#height,
      "<page down>": this.#height,
      "<ctrl f>": this.#height,
      " ": this.#height,
      "<home>": Number.NEGATIVE_INFINITY,
      g: Number.NEGATIVE_INFINITY,
      "<end>": Number.POSITIVE_INFINITY,
      G: Number.POSITIVE_INFINITY,
    };
    const step = Object.hasOwn(steps, key) ? steps[key] : undefined;
    if (step === undefined) return false;
    this.at = Math.min(Math.max(this.at + step, 0), Math.max(count - 1, 0));
    return true;
  }

  /** A click on a row chooses it, and a further one opens it. */
  #clickOn(at: number): Click {
    return () => {
      const isChosen = this.at === at;
      this.at = at;
      this.#clicked();
      return isChosen ? "<enter>" : undefined;
    };
  }

  /** The visible ones of some items, among them the selected one. */
  inSight<Item>(items: readonly Item[], height: number): readonly Item[] {
    const { first, end } = this.window(items.length, height);
    return items.slice(first, end);
  }

  /** The visible items as rows of a list. */
  rows<Item>(items: readonly Item[], height: number, draw: (item: Item) => Row): Row[] {
    return this.inSight(items, height).map((item, place) => {
      const at = this.#first + place;
      return listRow(draw(item), at === this.at, this.#clickOn(at));
    });
  }

  /** The visible range of rows, which always includes the selected one. */
  window(count: number, height: number): { readonly first: number; readonly end: number } {
    this.#height = Math.max(height, 1);
    this.at = Math.max(Math.min(this.at, count - 1), 0);
    this.#first = Math.min(Math.max(this.#first, this.at - this.#height + 1), this.at);
    this.#first = Math.min(this.#first, Math.max(count - this.#height, 0));
    return { first: this.#first, end: Math.min(this.#first + this.#height, count) };
  }
}
