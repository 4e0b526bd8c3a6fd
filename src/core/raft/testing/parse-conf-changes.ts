// SPDX-License-Identifier: Apache-2.0

import { CONF_CHANGE_LETTERS } from "../describe.ts";
import type { ConfChangeSingle } from "../types.ts";

const LETTERS = new Map([...CONF_CHANGE_LETTERS].map(([type, letter]) => [letter, type]));

/**
 * Reads operations in their short form, such as `v1 l2 r3 u4`: add a voter, add a learner, remove,
 * update. Returns the text of the refusal when a word is none of these.
 */
export function parseConfChanges(text: string): ConfChangeSingle[] | string {
  const changes: ConfChangeSingle[] = [];
  for (const word of text.split(/\s+/u).filter((part) => part !== "")) {
    if (word.length < 2) return `unknown token ${word}`;
    const type = LETTERS.get(word.charAt(0));
    if (type === undefined) return `unknown input: ${word}`;
    const digits = word.slice(1);
    if (!/^\d+$/u.test(digits)) return `parsing "${digits}": invalid syntax`;
    changes.push({ type, nodeId: BigInt(digits) });
  }
  return changes;
}
