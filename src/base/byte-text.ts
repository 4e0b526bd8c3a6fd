// SPDX-License-Identifier: Apache-2.0

/**
 * Text that may contain invalid UTF-8. Keys and values are bytes, but Node passes command line
 * words as strings; so a byte that cannot be decoded is represented by the lone surrogate U+DC00 +
 * byte, which no valid text contains, and becomes that byte again when it is encoded.
 */
export type ByteText = string;

const ESCAPE = 0xdc00;
/** The texts `\x80` to `\xff`, of four bytes each. */
const HEX_ESCAPES = Buffer.from(
  Array.from({ length: 0x80 }, (_, at) => `\\x${(0x80 + at).toString(16)}`).join(""),
);
const strictDecoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

export function decodeBytes(bytes: Uint8Array): ByteText {
  try {
    return strictDecoder.decode(bytes);
  } catch {
    return decodeLoose(bytes);
  }
}

// The loops of this file create no string for each run of invalid bytes, because one request can have 700,000 runs.
function decodeLoose(bytes: Uint8Array): ByteText {
  const units = Buffer.allocUnsafe(2 * bytes.length);
  let end = 0;
  for (let position = 0; position < bytes.length;) {
    const size = sequenceLength(bytes, position);
    const first = bytes[position++] ?? 0;
    let point = size === 0 ? ESCAPE + first : first & (0xff >> size);
    for (let left = size - 1; left > 0; left--)
      point = (point << 6) | ((bytes[position++] ?? 0) & 0x3f);
    if (size === 4) end = units.writeUInt16LE(0xd800 + ((point - 0x10000) >> 10), end);
    end = units.writeUInt16LE(size === 4 ? 0xdc00 + (point & 0x3ff) : point, end);
  }
  return units.toString("utf16le", 0, end);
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
  return encodeLoose(text, (byte, out, end) => out.writeUInt8(byte, end));
}

/** Writes each byte that is not UTF-8 in the form `\xe9`, for output that must be valid text. */
export function escapeInvalidBytes(text: ByteText): string {
  if (text.isWellFormed()) return text;
  return encodeLoose(text, (byte, out, end) =>
    out.writeUInt32BE(HEX_ESCAPES.readUInt32BE(4 * (byte - 0x80)), end),
  ).toString();
}

/** The text in UTF-8. `writeInvalid` writes up to four bytes for an invalid one, and returns the new end. */
function encodeLoose(
  text: ByteText,
  writeInvalid: (byte: number, out: Buffer, end: number) => number,
): Buffer {
  // Here each invalid byte is a replacement character of three bytes.
  const replaced = Buffer.from(text, "utf8");
  const out = Buffer.allocUnsafe(replaced.length + text.length);
  let end = 0;
  for (let unit = 0, position = 0; position < replaced.length;) {
    const size = sequenceLength(replaced, position);
    const byte = text.charCodeAt(unit) - ESCAPE;
    if (byte >= 0x80 && byte <= 0xff) end = writeInvalid(byte, out, end);
    else for (let at = 0; at < size; at++) out[end++] = replaced[position + at] ?? 0;
    position += size;
    unit += size === 4 ? 2 : 1;
  }
  return out.subarray(0, end);
}
