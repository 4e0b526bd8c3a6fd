// SPDX-License-Identifier: Apache-2.0

import { binaryString } from "../../base/binary-string.ts";
import { encodeText } from "../../base/byte-text.ts";

const ANY_BYTES = -1;
const ANY_CHARACTER = -2;
const TOKEN = /\\x[0-9a-f]{2}|\\.|./gis;

/**
 * A pattern for whole keys: `*` is any text, slashes included, and `?` is one character. `\xHH` is a byte,
 * and a backslash takes any other character literally. The time grows at most with the product of both lengths.
 */
export class KeyPattern {
  readonly #tokens: readonly number[];

  constructor(text: string) {
    this.#tokens = Array.from(binaryString(encodeText(text)).match(TOKEN) ?? [], (token) => {
      if (token === "*") return ANY_BYTES;
      if (token === "?") return ANY_CHARACTER;
      if (token.length === 4) return Number.parseInt(token.slice(2), 16);
      return token.charCodeAt(token.length - 1);
    });
  }

  /** @param name a key as a binary string */
  matches(name: string): boolean {
    const tokens = this.#tokens;
    // After a mismatch, the last `*` takes one more byte.
    let [next, at, star, starEnd] = [0, 0, -1, 0];
    while (at < name.length) {
      const token = tokens[next++];
      if (token === ANY_BYTES) [star, starEnd] = [next, at];
      else if (token === ANY_CHARACTER) at = characterEnd(name, at);
      else if (token === name.charCodeAt(at)) at++;
      else if (star < 0) return false;
      else [next, at] = [star, ++starEnd];
    }
    return tokens.slice(next).every((token) => token === ANY_BYTES);
  }

  /** Whether some key that begins with a text matches. */
  canMatchUnder(prefix: string): boolean {
    const start = binaryString(encodeText(prefix));
    let at = 0;
    for (const token of this.#tokens) {
      if (token === ANY_BYTES || at >= start.length) return true;
      if (token === ANY_CHARACTER) at = characterEnd(start, at);
      else if (token !== start.charCodeAt(at++)) return false;
    }
    return at >= start.length;
  }
}

/** The printable pattern that matches only this key, which is a binary string. */
export function patternOf(name: string): string {
  const hex = (byte: string): string => `\\x${byte.charCodeAt(0).toString(16).padStart(2, "0")}`;
  return name.replace(/[\\*?]/g, "\\$&").replace(/[^ -~]/g, hex);
}

/** Skips the continuation bytes of UTF-8. */
function characterEnd(name: string, start: number): number {
  let end = start + 1;
  while ((name.charCodeAt(end) & 0xc0) === 0x80) end++;
  return end;
}
