// SPDX-License-Identifier: Apache-2.0

/**
 * Bits per symbol of the code in RFC 7541, appendix B; the last entry is the end-of-string
 * symbol. The code is canonical, so the lengths are enough to rebuild it.
 */
export const huffmanCodeBits: readonly number[] = [
  13, 23, 28, 28, 28, 28, 28, 28, 28, 24, 30, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 30, 28,
  28, 28, 28, 28, 28, 28, 28, 28, 6, 10, 10, 12, 13, 6, 8, 11, 10, 10, 8, 11, 8, 6, 6, 6, 5, 5, 5,
  6, 6, 6, 6, 6, 6, 6, 7, 8, 15, 6, 12, 10, 13, 6, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7,
  7, 7, 7, 7, 7, 7, 8, 7, 8, 13, 19, 13, 14, 6, 15, 5, 6, 5, 6, 5, 6, 6, 6, 5, 7, 7, 6, 6, 6, 5, 6,
  7, 6, 5, 5, 6, 7, 7, 7, 7, 7, 15, 11, 14, 13, 28, 20, 22, 20, 20, 22, 22, 22, 23, 22, 23, 23, 23,
  23, 23, 24, 23, 24, 24, 22, 23, 24, 23, 23, 23, 23, 21, 22, 23, 22, 23, 23, 24, 22, 21, 20, 22,
  22, 23, 23, 21, 23, 22, 22, 24, 21, 22, 23, 23, 21, 21, 22, 21, 23, 22, 23, 23, 20, 22, 22, 22,
  23, 22, 22, 23, 26, 26, 20, 19, 22, 23, 22, 25, 26, 26, 26, 27, 27, 26, 24, 25, 19, 21, 26, 27,
  27, 26, 27, 24, 21, 21, 26, 26, 28, 27, 27, 27, 20, 24, 20, 21, 22, 21, 21, 23, 22, 22, 25, 25,
  24, 24, 26, 23, 26, 27, 26, 26, 27, 27, 27, 27, 27, 28, 27, 27, 27, 27, 27, 26, 30,
];
export const HUFFMAN_END_OF_STRING = 256;
const CODE_BITS_MAX = 30;

/** The code words, rebuilt from their lengths: shortest first, then in symbol order. */
export function huffmanCodes(): number[] {
  // By length, the next free word. The first of a length follows the last of the length before.
  const next = new Array<number>(CODE_BITS_MAX + 2).fill(0);
  for (const bits of huffmanCodeBits) next[bits + 1] = (next[bits + 1] ?? 0) + 1;
  for (let bits = 1; bits <= CODE_BITS_MAX; bits++) {
    next[bits] = 2 * ((next[bits - 1] ?? 0) + (next[bits] ?? 0));
  }
  return huffmanCodeBits.map((bits) => (next[bits] as number)++);
}

/** Prefixes of code words, which are the states of decoding; the first is the empty one. */
const STATES = 256;
/** Set in a step that completes a symbol. */
const HAS_SYMBOL = 1 << 8;
/** The step for invalid bits. */
const INVALID = -1;

/** The code as a tree: per state and bit the next state, or the complement of a symbol. */
function codeTree(): Int16Array {
  const tree = new Int16Array(2 * STATES);
  let states = 1;
  for (const [symbol, code] of huffmanCodes().entries()) {
    let state = 0;
    for (let bit = (huffmanCodeBits[symbol] ?? 0) - 1; bit >= 0; bit--) {
      const at = 2 * state + ((code >>> bit) & 1);
      if (bit === 0) tree[at] = ~symbol;
      else if (tree[at] === 0) tree[at] = states++;
      state = tree[at] ?? 0;
    }
  }
  return tree;
}

/** The step from a state with half an octet: `symbol << 9 | HAS_SYMBOL | state`. */
function stepOf(tree: Int16Array, from: number, half: number): number {
  let state = from;
  // No code word is shorter than five bits, so at most one symbol ends.
  let symbol = 0;
  for (let bit = 3; bit >= 0; bit--) {
    const next = tree[2 * state + ((half >>> bit) & 1)] ?? 0;
    if (~next === HUFFMAN_END_OF_STRING) return INVALID;
    if (next < 0) symbol = (~next << 9) | HAS_SYMBOL;
    state = Math.max(next, 0);
  }
  return symbol | state;
}

const tree = codeTree();
/** By state and half octet; 0 until it is needed. Computing all would delay each command by 3 ms. */
const steps = new Int32Array(16 * STATES);

function step(state: number, half: number): number {
  const at = (state << 4) | half;
  steps[at] ||= stepOf(tree, state, half);
  return steps[at] as number;
}

/** Whether a text may end in a state: after a complete symbol, or up to seven one bits. */
const isEnd = new Uint8Array(STATES);
for (let state = 0, ones = 0; ones < 8; ones++) {
  isEnd[state] = 1;
  state = tree[2 * state + 1] ?? 0;
}

/**
 * Decodes `bytes[start, end)` into `target`, which must hold 8/5 of the input and a byte. Returns
 * the number of bytes written, or -1 if the input is not a valid code (also if it contains the
 * end-of-string symbol or is padded by anything but up to seven one bits).
 */
export function huffmanDecode(
  bytes: Uint8Array,
  start: number,
  end: number,
  target: Uint8Array,
): number {
  let written = 0;
  let state = 0;
  for (let position = start; position < end; position++) {
    const octet = bytes[position] as number;
    const first = step(state, octet >>> 4);
    if (first === INVALID) return -1;
    target[written] = first >>> 9;
    written += (first >>> 8) & 1;
    const second = step(first & 0xff, octet & 15);
    if (second === INVALID) return -1;
    target[written] = second >>> 9;
    written += (second >>> 8) & 1;
    state = second & 0xff;
  }
  return isEnd[state] === 1 ? written : -1;
}
