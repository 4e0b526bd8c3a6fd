// SPDX-License-Identifier: Apache-2.0

/**
 * Text that may contain invalid UTF-8. Keys and values are bytes, but Node passes command line
 * words as strings; so a byte that cannot be decoded is represented by the lone surrogate U+DC00 +
 * byte, which no valid text contains, and becomes that byte again when it is encoded.
 */
export type ByteText = string;

const ESCAPE = 0xdc00;
const INVALID_BYTES = /([\udc80-\udcff]+)/gu;
const strictDecoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

export function decodeBytes(bytes: Uint8Array): ByteText {
  try {
    return strictDecoder.decode(bytes);
  } catch {
    return decodeLoose(bytes);
  }
}

function decodeLoose(bytes: Uint8Array): ByteText {
  let text = "";
  let start = 0;
  for (let position = 0; position < bytes.length; ) {
    const size = sequenceLength(bytes, position);
    if (size === 0) {
      if (start < position) text += strictDecoder.decode(bytes.subarray(start, position));
      text += String.fromCharCode(ESCAPE + (bytes[position] ?? 0));
      start = position + 1;
    }
    position += Math.max(size, 1);
  }
  return text + strictDecoder.decode(bytes.subarray(start));
}

/** Length of the valid UTF-8 sequence at `position`, 0 if there is none. */
export function sequenceLength(bytes: Uint8Array, position: number): number {
  const first = bytes[position] ?? 0;
  if (first < 0x80) return 1;
  const size = first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : 2;
  if (first < 0xc2 || first > 0xf4 || position + size > bytes.length) return 0;
  const second = bytes[position + 1] ?? 0;
  const lowest = first === 0xe0 ? 0xa0 : first === 0xf0 ? 0x90 : 0x80;
  const highest = first === 0xed ? 0x9f : first === 0xf4 ? 0x8f : 0xbf;
  if (second < lowest || second > highest) return 0;
  for (let index = 2; index < size; index++) {
    if (((bytes[position + index] ?? 0) & 0xc0) !== 0x80) return 0;
  }
  return size;
}

export function encodeText(text: ByteText): Uint8Array {
  if (text.isWellFormed()) return Buffer.from(text, "utf8");
  // Latin-1 keeps the low byte of each code unit, which is the escaped byte.
  const parts = text.split(INVALID_BYTES);
  return Buffer.concat(parts.map((part, at) => Buffer.from(part, at % 2 ? "latin1" : "utf8")));
}

/** Writes each byte that is not UTF-8 in the form `\xe9`, for output that must be valid text. */
export function escapeInvalidBytes(text: ByteText): string {
  if (text.isWellFormed()) return text;
  return text.replace(INVALID_BYTES, (run) =>
    Buffer.from(run, "latin1").toString("hex").replace(/../g, "\\x$&"),
  );
}
