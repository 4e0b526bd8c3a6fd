// SPDX-License-Identifier: Apache-2.0

import type { Key as InkKey } from "ink";

/** A typed character, or the name of another key, such as `<up>`. */
export type Key = string;

/** The keys that open the chosen row, and that close it again, on every screen. */
export const OPEN: readonly Key[] = ["<enter>", "<right>"];
export const BACK: readonly Key[] = ["<escape>", "<left>", "<backspace>"];

/** The keys with these names in hints. */
const HINTED: Readonly<Record<string, Key>> = {
  Enter: "<enter>",
  Esc: "<escape>",
  "↓ PgDn": "<page down>",
};

/** The key that a hint names. */
export function keyNamed(name: string): Key {
  return HINTED[name] ?? name;
}

const NAMED: readonly (readonly [keyof InkKey, Key])[] = [
  ["upArrow", "<up>"],
  ["downArrow", "<down>"],
  ["leftArrow", "<left>"],
  ["rightArrow", "<right>"],
  ["pageUp", "<page up>"],
  ["pageDown", "<page down>"],
  ["home", "<home>"],
  ["end", "<end>"],
  ["return", "<enter>"],
  ["escape", "<escape>"],
  ["backspace", "<backspace>"],
  ["delete", "<backspace>"],
  ["tab", "<tab>"],
];

const CHARACTERS: Readonly<Record<string, Key>> = {
  "\r": "<enter>",
  "\n": "<enter>",
  "\t": "<tab>",
  "\b": "<backspace>",
  "\x7f": "<backspace>",
  "\x1b": "<escape>",
};

/** Splits input into keys: keys typed quickly arrive as one text. */
export function keysOf(input: string, key: InkKey): Key[] {
  const named = NAMED.find(([name]) => key[name] === true);
  if (named !== undefined) return [named[1]];
  if (key.ctrl) return [`<ctrl ${input}>`];
  const typed = [...input].map((character) => CHARACTERS[character] ?? character);
  // Escape immediately followed by a key looks like that key with Alt.
  return key.meta ? ["<escape>", ...typed] : typed;
}
