// SPDX-License-Identifier: Apache-2.0

import { freeBytes } from "../../../base/free-bytes.ts";

const FIRST_LENGTH = 8;

type Numbers = Int32Array | Float64Array;

/**
 * A growing list of numbers outside the heap. One large delete adds millions of them, which the
 * garbage collector would copy, and count when it decides how far the heap may grow.
 */
export class NumberList {
  length = 0;
  readonly #kind: new (
    length: number,
  ) => Numbers;
  #numbers: Numbers;

  constructor(kind: new (length: number) => Numbers) {
    this.#kind = kind;
    this.#numbers = new kind(FIRST_LENGTH);
  }

  get(at: number): number {
    return this.#numbers[at] as number;
  }

  set(at: number, value: number): void {
    this.#numbers[at] = value;
  }

  push(value: number): void {
    if (this.length === this.#numbers.length) {
      const full = this.#numbers;
      this.#numbers = new this.#kind(2 * this.length);
      this.#numbers.set(full);
      freeBytes(full);
    }
    this.#numbers[this.length++] = value;
  }
}
