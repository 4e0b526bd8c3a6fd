// SPDX-License-Identifier: Apache-2.0

import { type ByteText, encodeText } from "../../base/byte-text.ts";

/** Terminals ignore larger texts. */
export const COPIED_BYTES_MAX = 1_000_000;

/**
 * Asks the terminal to copy a text (OSC 52). This works through SSH too, and the terminal does not
 * answer.
 */
export function clipboardSequence(text: ByteText): string {
  return `\x1b]52;c;${Buffer.from(encodeText(text)).toString("base64")}\x07`;
}
