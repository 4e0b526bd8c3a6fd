// SPDX-License-Identifier: Apache-2.0

import { encodeText } from "./byte-text.ts";

const UNPRINTABLE = /\p{C}/u;
const PLAIN_WORD = /^[\w./:,=@%+-]+$/;

/** A word for a command that is ready to run: a shell must not run parts of the users' text. */
export function shellWord(text: string): string {
  if (PLAIN_WORD.test(text)) return text;
  if (!UNPRINTABLE.test(text)) return `'${text.replaceAll("'", "'\\''")}'`;
  // Neither may the terminal that shows the command act on it.
  const escaped = Array.from(encodeText(text), (byte) => {
    const character = String.fromCharCode(byte);
    return PLAIN_WORD.test(character) ? character : `\\${byte.toString(8).padStart(3, "0")}`;
  });
  return `$'${escaped.join("")}'`;
}
