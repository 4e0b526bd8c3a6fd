// SPDX-License-Identifier: Apache-2.0

import { FAILPOINTS, type Failpoint } from "../../../src/base/failpoint-names.ts";
import { parseTerms, Step, takeTurn } from "./terms.ts";

/** For each failpoint how often it did something, and up to so many steps. */
const STEPS_MAX = 16;
const WORDS = 1 + 2 * STEPS_MAX;
const places: ReadonlyMap<string, number> = new Map(FAILPOINTS.map((name, at) => [name, at]));

/** What each failpoint does, in memory that all threads of a process share. */
export class FailpointTable {
  readonly memory: SharedArrayBuffer;
  /** One while an HTTP request is answered: no failpoint ends the process meanwhile. */
  readonly answering: Int32Array;
  readonly #words: Int32Array;

  constructor(memory = new SharedArrayBuffer(4 * (1 + WORDS * FAILPOINTS.length))) {
    this.memory = memory;
    this.answering = new Int32Array(memory, 0, 1);
    this.#words = new Int32Array(memory, 4);
  }

  has(name: string): name is Failpoint {
    return places.has(name);
  }

  /** False if the terms cannot be read. */
  set(name: Failpoint, terms: string): boolean {
    const parsed = parseTerms(terms);
    if (parsed === undefined || parsed.length > 2 * STEPS_MAX) return false;
    this.clear(name);
    const steps = this.#steps(name);
    // The first step comes last: until then there are none.
    for (let at = parsed.length - 1; at >= 0; at--) Atomics.store(steps, at, parsed[at] ?? 0);
    return true;
  }

  clear(name: Failpoint): void {
    this.#steps(name).fill(0);
    Atomics.store(this.#words, this.#place(name), 0);
  }

  /** Whether the failpoint does anything. */
  isSet(name: Failpoint): boolean {
    return Atomics.load(this.#steps(name), 0) !== Step.end;
  }

  /** How often the failpoint has done something since it was set. */
  count(name: Failpoint): number {
    return Atomics.load(this.#words, this.#place(name));
  }

  takeTurn(name: Failpoint): readonly [step: number, number: number] {
    const turn = takeTurn(this.#steps(name), Math.random);
    if (turn[0] !== Step.end) Atomics.add(this.#words, this.#place(name), 1);
    return turn;
  }

  #place(name: Failpoint): number {
    return WORDS * (places.get(name) ?? 0);
  }

  #steps(name: Failpoint): Int32Array {
    const start = this.#place(name) + 1;
    return this.#words.subarray(start, start + 2 * STEPS_MAX);
  }
}
