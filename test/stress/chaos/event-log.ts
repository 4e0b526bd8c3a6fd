// SPDX-License-Identifier: Apache-2.0

import { Violation } from "./violation.ts";

/** One change as a watcher was told of it. */
export interface SeenChange {
  readonly type: "put" | "delete";
  readonly key: string;
  readonly text: string;
  readonly revision: number;
  readonly created: number;
  readonly version: number;
}

interface Living {
  readonly created: number;
  readonly version: number;
}

/**
 * The one history that all watchers have to see, each change once and in order. The first to see a
 * change writes it down. What no watcher was told of shows in the versions of its key, or in the
 * answer that a writer got.
 */
export class EventLog {
  readonly #texts: string[] = [];
  readonly #keys: string[] = [];
  readonly #revisions: number[] = [];
  readonly #living = new Map<string, Living>();
  readonly #onNew: (change: SeenChange) => void;
  readonly #readers: EventReader[] = [];
  /** Puts that one call makes, and whether they have had their effect. */
  readonly #single = new Map<string, boolean>();
  /** Answered writes that the log does not reach yet. */
  #answered: { readonly revision: number; readonly text: string }[] = [];

  constructor(onNew: (change: SeenChange) => void = () => {}) {
    this.#onNew = onNew;
  }

  reader(name: string): EventReader {
    const reader = new EventReader(name, (at, change) => this.#check(name, at, change));
    this.#readers.push(reader);
    return reader;
  }

  /** The last revision that every watcher has seen. */
  get seenByAll(): number {
    return Math.min(...this.#readers.map(({ revision }) => revision));
  }

  get size(): number {
    return this.#texts.length;
  }

  /** Only one call puts this value, so it has one effect at most, whatever its response. */
  expectOnce(key: string, value: string): void {
    this.#single.set(`${key} ${value}`, false);
  }

  /** A put was answered with this revision. */
  answered(revision: number, key: string, value: string): void {
    this.#answered.push({ revision, text: `${revision} put ${key} ${value}` });
  }

  /** Every answered write up to the last revision that all have seen must be in the log. */
  checkAnswered(): void {
    const until = this.seenByAll;
    const due = this.#answered.filter(({ revision }) => revision <= until);
    this.#answered = this.#answered.filter(({ revision }) => revision > until);
    for (const { revision, text } of due) {
      if (this.#textsOf(revision).includes(text)) continue;
      throw new Violation(`no watcher saw the answered write: ${text}`);
    }
  }

  /** The last put of each key that existed at this revision. */
  stateAt(revision: number): string[] {
    const state = new Map<string, string>();
    for (const [at, text] of this.#texts.entries()) {
      if ((this.#revisions[at] ?? 0) > revision) break;
      const key = this.#keys[at] ?? "";
      if (text.split(" ")[1] === "put") state.set(key, text);
      else state.delete(key);
    }
    return [...state.values()];
  }

  #textsOf(revision: number): string[] {
    let [low, high] = [0, this.#revisions.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#revisions[middle] ?? 0) < revision) low = middle + 1;
      else high = middle;
    }
    let end = low;
    while (this.#revisions[end] === revision) end++;
    return this.#texts.slice(low, end);
  }

  #check(name: string, at: number, change: SeenChange): void {
    const { type, key, text, revision } = change;
    const seen = `${revision} ${type} ${key}${type === "put" ? ` ${text}` : ""}`;
    const known = this.#texts[at];
    if (known === seen) return;
    if (known !== undefined) throw new Violation(`${name} saw ${seen}, others ${known}`);
    if (revision < (this.#revisions.at(-1) ?? 0)) {
      throw new Violation(`${name} saw ${seen} after ${this.#texts.at(-1)}`);
    }
    this.#checkVersion(name, seen, change);
    if (type === "put") this.#checkOnce(`${key} ${text}`, seen);
    this.#texts.push(seen);
    this.#keys.push(key);
    this.#revisions.push(revision);
    this.#onNew(change);
  }

  #checkOnce(put: string, seen: string): void {
    const isDone = this.#single.get(put);
    if (isDone === true) throw new Violation(`a write took effect twice: ${seen}`);
    if (isDone === false) this.#single.set(put, true);
  }

  #checkVersion(name: string, seen: string, { type, key, ...change }: SeenChange): void {
    const before = this.#living.get(key);
    if (type === "delete") {
      if (!this.#living.delete(key)) throw new Violation(`${name} saw ${seen}, but no such key`);
      return;
    }
    const version = (before?.version ?? 0) + 1;
    const created = before?.created ?? change.revision;
    if (change.version !== version || change.created !== created) {
      const has = `version ${change.version} since ${change.created}`;
      throw new Violation(
        `${name} missed a change before ${seen}: ${has}, not ${version} since ${created}`,
      );
    }
    this.#living.set(key, { version, created });
  }
}

/** One watcher's place in the log. */
export class EventReader {
  readonly name: string;
  revision = 0;
  readonly #check: (at: number, change: SeenChange) => void;
  #at = 0;

  constructor(name: string, check: (at: number, change: SeenChange) => void) {
    this.name = name;
    this.#check = check;
  }

  saw(change: SeenChange): void {
    this.#check(this.#at++, change);
    this.revision = change.revision;
  }
}
