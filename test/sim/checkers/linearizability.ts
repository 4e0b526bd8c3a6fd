// SPDX-License-Identifier: Apache-2.0

import { expectThat } from "../failure.ts";

/** The value of a key; null if it does not exist. */
export type KeyState = string | null;

/** One operation on one key, as seen by its client. Every written value is unique. */
export interface Operation {
  readonly invokedMs: number;
  /** Infinity while the outcome is unknown: it may take effect at any later time, or never. */
  returnedMs: number;
  readonly text: string;
  /** The value it may write: null if none, undefined for a delete. */
  readonly value: string | null | undefined;
  /** The value that the key must have for the write to happen. */
  readonly expected?: string;
  /**
   * The key's previous value according to the answer; undefined if the answer did not include it.
   */
  observed?: KeyState;
  /** Returns the state after the operation, given the state before. */
  readonly effect: (state: KeyState) => KeyState;
}

export type Verdict = "linearizable" | "broken" | "undecided";

/** The maximum of states per search; a longer search ends undecided, which is counted. */
export const STATES_MAX = 200_000;

/** The state after the operation; undefined if its answer contradicts the state before. */
function applied({ observed, effect }: Operation, state: KeyState): KeyState | undefined {
  return observed === undefined || observed === state ? effect(state) : undefined;
}

const isUnknown = ({ returnedMs }: Operation): boolean => returnedMs === Number.POSITIVE_INFINITY;

/** The latest time at which each value must have been written, according to the answers. */
function seenBy(history: readonly Operation[]): Map<string, number> {
  const seenMs = new Map<string, number>();
  const see = (value: string, byMs: number): boolean => {
    if (byMs >= (seenMs.get(value) ?? Number.POSITIVE_INFINITY)) return false;
    seenMs.set(value, byMs);
    return true;
  };
  for (const { observed, returnedMs } of history) {
    if (typeof observed === "string") see(observed, returnedMs);
  }
  // A conditional write that took effect, as its value shows, must have seen the expected value.
  for (let isOpen = true; isOpen;) {
    isOpen = false;
    for (const { value, expected } of history) {
      const byMs = typeof value === "string" ? seenMs.get(value) : undefined;
      if (expected !== undefined && byMs !== undefined) isOpen = see(expected, byMs) || isOpen;
    }
  }
  return seenMs;
}

/**
 * Limits writes with unknown outcome by the reads that saw them. An unseen one can be left out,
 * since later writes do not reveal the value that they replace. One that was seen took effect
 * before the first answer with its value.
 */
function bounded(history: readonly Operation[]): Operation[] {
  const seenMs = seenBy(history);
  return history.flatMap((operation) => {
    const { value } = operation;
    if (!isUnknown(operation) || value === undefined) return [operation];
    const returnedMs = value === null ? undefined : seenMs.get(value);
    return returnedMs === undefined ? [] : [{ ...operation, returnedMs }];
  });
}

/** The operations of a search that have not taken effect yet. */
class Remaining {
  readonly #operations: readonly Operation[];
  readonly #done: boolean[];
  #first = 0;
  /** Remaining operations with an answer. */
  answered: number;

  constructor(operations: readonly Operation[]) {
    this.#operations = operations;
    this.#done = operations.map(() => false);
    this.answered = operations.filter((operation) => !isUnknown(operation)).length;
  }

  take(at: number): void {
    this.#done[at] = true;
    if (!isUnknown(this.#operations[at] as Operation)) this.answered--;
    while (this.#done[this.#first] === true) this.#first++;
  }

  putBack(at: number): void {
    this.#done[at] = false;
    if (!isUnknown(this.#operations[at] as Operation)) this.answered++;
    this.#first = Math.min(this.#first, at);
  }

  /** Identifies the remaining operations: the first one, and those already done after it. */
  key(): string {
    let text = `${this.#first}`;
    for (let at = this.#first + 1; at < this.#done.length; at++)
      if (this.#done[at]) text += `,${at}`;
    return text;
  }

  /**
   * The operations that may be next: those that began before any remaining one returned. Among
   * deletes with unknown outcome, the one that began first can represent all: it fits wherever a
   * later one does.
   */
  candidates(): number[] {
    const found: number[] = [];
    let firstReturnMs = Number.POSITIVE_INFINITY;
    let hasUnknown = false;
    for (let at = this.#first; at < this.#operations.length; at++) {
      const operation = this.#operations[at] as Operation;
      if (operation.invokedMs > firstReturnMs) break;
      if (this.#done[at] === true || (hasUnknown && isUnknown(operation))) continue;
      hasUnknown ||= isUnknown(operation);
      found.push(at);
      firstReturnMs = Math.min(firstReturnMs, operation.returnedMs);
    }
    return found.filter((at) => (this.#operations[at]?.invokedMs ?? 0) <= firstReturnMs);
  }
}

/**
 * Searches for an order of the operations that respects real time and explains every answer: the
 * algorithm of Wing and Gong, with Lowe's cache of failed states.
 */
export function judgeHistory(history: readonly Operation[], statesMax = STATES_MAX): Verdict {
  const operations = bounded(history).sort((a, b) => a.invokedMs - b.invokedMs);
  const left = new Remaining(operations);
  const seen = new Set<string>();
  let isCutShort = false;
  const search = (state: KeyState): boolean => {
    if (left.answered === 0) return true;
    const key = `${left.key()}|${state ?? "-"}`;
    if (seen.has(key)) return false;
    if (seen.size >= statesMax) {
      isCutShort = true;
      return false;
    }
    seen.add(key);
    for (const at of candidatesOf(operations, left, state)) {
      const after = applied(operations[at] as Operation, state);
      if (after === undefined) continue;
      left.take(at);
      if (search(after)) return true;
      left.putBack(at);
    }
    return false;
  };
  if (search(null)) return "linearizable";
  return isCutShort ? "undecided" : "broken";
}

/**
 * An operation whose answer fits the state, and which does not change it, can always come first.
 */
function candidatesOf(
  operations: readonly Operation[],
  left: Remaining,
  state: KeyState,
): readonly number[] {
  const candidates = left.candidates();
  const free = candidates.find((at) => {
    const operation = operations[at] as Operation;
    return (
      operation.observed === state && !isUnknown(operation) && operation.effect(state) === state
    );
  });
  return free === undefined ? candidates : [free];
}

/** Operations on one key, recorded during a run. */
export class KeyOperations {
  readonly #byKey = new Map<string, Operation[]>();

  add(key: string, operation: Operation): void {
    const operations = this.#byKey.get(key);
    if (operations === undefined) this.#byKey.set(key, [operation]);
    else operations.push(operation);
  }

  get size(): number {
    let size = 0;
    for (const operations of this.#byKey.values()) size += operations.length;
    return size;
  }

  /** Checks every key; returns the number of undecided ones. */
  check(): number {
    let undecided = 0;
    for (const [key, operations] of this.#byKey) {
      const verdict = judgeHistory(operations);
      if (verdict === "undecided") undecided++;
      expectThat(verdict !== "broken", "history is linearizable", () => {
        const lines = operations.map(
          ({ invokedMs, returnedMs, text, observed }) =>
            `${invokedMs.toFixed(2)}..${returnedMs.toFixed(2)} ${text} saw ${observed}`,
        );
        return `no order explains what happened to ${key}:\n${lines.join("\n")}`;
      });
    }
    return undecided;
  }
}
