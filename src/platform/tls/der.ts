// SPDX-License-Identifier: Apache-2.0
//
// The one reader of DER (X.690), for certificates and revocation lists. It reads a single level at a
// time and copies nothing, so its cost is linear in the bytes that a caller visits, whatever they are.

export const Tag = {
  boolean: 0x01,
  integer: 0x02,
  bitString: 0x03,
  octetString: 0x04,
  null: 0x05,
  id: 0x06,
  utf8String: 0x0c,
  numericString: 0x12,
  printableString: 0x13,
  t61String: 0x14,
  ia5String: 0x16,
  utcTime: 0x17,
  generalizedTime: 0x18,
  bmpString: 0x1e,
  sequence: 0x30,
  set: 0x31,
  /** A context-specific tag is `primitive` or `constructed` plus its number. */
  primitive: 0x80,
  constructed: 0xa0,
} as const;

/** The bits of a tag that hold its number. All are set if the number follows in further bytes. */
export const TAG_NUMBER = 0x1f;
const LONG_LENGTH = 0x80;
const LENGTH_BYTES_MAX = 4;
/** In an object identifier, this bit means that the number continues in the next byte. */
const CONTINUES = 0x80;
/** Keeps the conversion of an object identifier linear. A UUID needs 19. */
const ID_NUMBER_BYTES_MAX = 64;

export class DerError extends SyntaxError {}

export interface Header {
  readonly tag: number;
  /** The offsets of the content. */
  readonly start: number;
  readonly end: number;
  /** DER demands the shortest form of a length. OpenSSL reads the others too. */
  readonly isShortest: boolean;
}

export interface Value {
  readonly tag: number;
  readonly content: Buffer;
  readonly isShortest: boolean;
}

/** @throws {DerError} unless a complete value starts at `at` and ends by `limit` */
export function headerAt(bytes: Buffer, at: number, limit = bytes.length): Header {
  const tag = bytes[at] ?? 0;
  const first = bytes[at + 1] ?? 0;
  const size = first < LONG_LENGTH ? 0 : first - LONG_LENGTH;
  const start = at + 2 + size;
  if (start > limit) throw new DerError("a value is truncated");
  if ((tag & TAG_NUMBER) === TAG_NUMBER) throw new DerError("a tag is too long");
  if (first === LONG_LENGTH || size > LENGTH_BYTES_MAX) throw new DerError("a length is invalid");
  const length = size === 0 ? first : bytes.readUIntBE(at + 2, size);
  if (start + length > limit) throw new DerError("a value is truncated");
  const isShortest = size === 0 || (length >= LONG_LENGTH && bytes[at + 2] !== 0);
  return { tag, start, end: start + length, isShortest };
}

/** @throws {DerError} unless the bytes are a series of values */
export function valuesIn(bytes: Buffer): Value[] {
  const values: Value[] = [];
  for (let at = 0; at < bytes.length;) {
    const { tag, start, end, isShortest } = headerAt(bytes, at);
    values.push({ tag, content: bytes.subarray(start, end), isShortest });
    at = end;
  }
  return values;
}

/** @throws {DerError} unless the bytes are exactly one value */
export function onlyValueIn(bytes: Buffer): Value {
  const { tag, start, end, isShortest } = headerAt(bytes, 0);
  if (end < bytes.length) throw new DerError("a value has trailing bytes");
  return { tag, content: bytes.subarray(start), isShortest };
}

/** @throws {DerError} unless the value exists and has this tag */
export function contentOf(value: Value | undefined, tag: number): Buffer {
  if (value?.tag !== tag) throw new DerError("a field is missing or has the wrong type");
  return value.content;
}

export function itemsOf(value: Value | undefined, tag: number = Tag.sequence): Value[] {
  return valuesIn(contentOf(value, tag));
}

/**
 * The numbers of an object identifier as they are encoded: the first stands for two.
 * @throws {DerError}
 */
export function idNumbers(content: Buffer): bigint[] {
  const numbers: bigint[] = [];
  let [number, size] = [0n, 0];
  for (const byte of content) {
    if (size === 0 && byte === CONTINUES) throw new DerError("an identifier has a leading zero");
    if (++size > ID_NUMBER_BYTES_MAX) throw new DerError("an identifier is too large");
    number = (number << 7n) | BigInt(byte & ~CONTINUES);
    if ((byte & CONTINUES) !== 0) continue;
    numbers.push(number);
    [number, size] = [0n, 0];
  }
  if (size > 0 || numbers.length === 0) throw new DerError("an identifier is truncated");
  return numbers;
}

/** An object identifier in dotted form, such as `2.5.29.17`. */
export function idOf(value: Value | undefined): string {
  const [first = 0n, ...rest] = idNumbers(contentOf(value, Tag.id));
  const root = first < 80n ? first / 40n : 2n;
  return [root, first - root * 40n, ...rest].join(".");
}

export function isNegative(integer: Buffer): boolean {
  return (integer[0] ?? 0) >= 0x80;
}

/** An integer that is not negative; approximate above 2^53. */
export function countOf(value: Value | undefined): number {
  const content = contentOf(value, Tag.integer);
  if (isNegative(content)) throw new DerError("a count is negative");
  return content.reduce((sum, byte) => sum * 256 + byte, 0);
}
