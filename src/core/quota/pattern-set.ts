// SPDX-License-Identifier: Apache-2.0

const SLASH = 0x2f;
const STAR = 0x2a;
const NONE = Number.POSITIVE_INFINITY;

/** The patterns that begin with the same text. */
class Branch {
  readonly byByte = new Map<number, Branch>();
  star: Branch | undefined;
  /** The first pattern that ends here. */
  pattern = NONE;
  /** The step of a search that has reached it last. */
  step = 0;
  readonly isStar: boolean;

  constructor(isStar: boolean) {
    this.isStar = isStar;
  }
}

export interface PatternMatch {
  /** The position of the pattern in its list. */
  readonly index: number;
  /** The bytes of the key that it covers. */
  readonly length: number;
}

/**
 * Key prefixes in which `*` stands for any bytes but `/`, with one character for each byte. They form
 * a trie, so a search costs as much as the key is long, however many patterns there are.
 */
export class PatternSet {
  readonly #root = new Branch(false);
  #step = 0;

  constructor(patterns: readonly string[]) {
    for (const [index, pattern] of patterns.entries()) {
      let branch = this.#root;
      for (const character of pattern) {
        const byte = character.charCodeAt(0);
        const isStar = byte === STAR;
        const next = (isStar ? branch.star : branch.byByte.get(byte)) ?? new Branch(isStar);
        if (isStar) branch.star = next;
        else branch.byByte.set(byte, next);
        branch = next;
      }
      branch.pattern = Math.min(branch.pattern, index);
    }
  }

  /** The first pattern in the list that matches the beginning of the key. */
  match(key: Uint8Array): PatternMatch | undefined {
    let [index, length] = [NONE, 0];
    let reached: Branch[] = [];
    this.#step++;
    this.#reach(this.#root, reached);
    for (let at = 0; reached.length > 0; at++) {
      const byte = key[at];
      const next: Branch[] = [];
      this.#step++;
      for (const branch of reached) {
        if (branch.pattern < index) [index, length] = [branch.pattern, at];
        if (byte === undefined) continue;
        this.#reach(branch.byByte.get(byte), next);
        if (branch.isStar && byte !== SLASH) this.#reach(branch, next);
      }
      reached = next;
    }
    return index === NONE ? undefined : { index, length };
  }

  /** A star may stand for nothing, so it is reached together with the branch before it. */
  #reach(first: Branch | undefined, reached: Branch[]): void {
    for (
      let branch = first;
      branch !== undefined && branch.step !== this.#step;
      branch = branch.star
    ) {
      branch.step = this.#step;
      reached.push(branch);
    }
  }
}
