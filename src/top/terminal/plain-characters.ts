// SPDX-License-Identifier: Apache-2.0

/** What the screen draws, and what stands for it on a terminal without these characters. */
const PLAIN: ReadonlyMap<string, string> = new Map([
  ...[..."▁▂▃▄▅▆▇█"].map((bar, at) => [bar, at < 4 ? "." : "#"] as const),
  ["│", "|"],
  ["▏", "_"],
  ["·", "."],
  ["…", "~"],
  ["≤", "<"],
  ["×", "x"],
  ["↓", "v"],
]);

/** Whether the locale says that the terminal shows only the characters of ASCII. */
export function isAsciiLocale(environment: Readonly<Record<string, string | undefined>>): boolean {
  const { LC_ALL: all, LC_CTYPE: kind, LANG: language } = environment;
  return /^(?:C|POSIX)$/.test(all || kind || language || "");
}

/** The text with as many columns, in ASCII. */
export function plainCharacters(text: string): string {
  return text.replace(/[^\0-\x7f]/gu, (character) => PLAIN.get(character) ?? "?");
}
