// SPDX-License-Identifier: Apache-2.0

import { isUtf8 } from "node:buffer";
import { NESTED_MESSAGES_MAX } from "../../base/wire-reader.ts";
import { WireWriter } from "../../base/wire-writer.ts";
import { isSpace, JsonError } from "./json-scanner.ts";
import { type Field, type MessageType, messageType } from "./message-types.ts";

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const OPEN_BRACE = 0x7b;
const CLOSE_BRACE = 0x7d;
const OPEN_BRACKET = 0x5b;
const CLOSE_BRACKET = 0x5d;
const COMMA = 0x2c;
const LETTER_N = 0x6e;

const VARINT = 0;
const DELIMITED = 2;
/** Maximum length of an invalid value in an error. */
const QUOTED_CHARACTERS_MAX = 1000;
const NUMBER = /^(-?)(0|[1-9]\d*)(?:\.(\d+))?(?:[eE]([+-]?\d+))?$/;
const NUMBER_CHARACTERS_MAX = 1000;
/** No 64-bit number has more digits. */
const DIGITS_MAX = 20;
/** A number in the usual notation that is within the range of every kind. */
const SMALL_NUMBER = /^(?:0|[1-9]\d{0,8})$/;
/** A native call of `Buffer` costs more than a short string, so those are cut from a decoded part of the text. */
const SHORT_STRING_BYTES = 48;
const PART_BYTES = 1024;

const INTEGER_RANGES = {
  int32: [-(2n ** 31n), 2n ** 31n - 1n],
  uint32: [0n, 2n ** 32n - 1n],
  int64: [-(2n ** 63n), 2n ** 63n - 1n],
  uint64: [0n, 2n ** 64n - 1n],
} as const;

/**
 * Encodes a message given as JSON, by the rules of protobuf's JSON mapping: unknown fields are
 * skipped, duplicate fields are refused. `JsonScanner` has already checked the syntax. Throws a
 * `JsonError` in the words of Go's library.
 */
export function encodeJson(typeName: string, text: Buffer): Uint8Array {
  if (!isUtf8(text)) throw new JsonError("proto: invalid UTF-8 in string");
  return new JsonReader(text).message(typeName);
}

class JsonReader {
  readonly #text: Buffer;
  readonly #writer: WireWriter;
  #at = 0;
  /** A part of the text, with one character for each byte, and its position. */
  #part = "";
  #partAt = 0;

  constructor(text: Buffer) {
    this.#text = text;
    this.#writer = new WireWriter(text.length);
  }

  message(typeName: string): Uint8Array {
    this.#message(messageType(typeName), 0);
    return this.#writer.view();
  }

  /** The next character that is not white space. */
  #peek(): number {
    while (isSpace(this.#text[this.#at] ?? 0)) this.#at++;
    return this.#text[this.#at] ?? 0;
  }

  #message(type: MessageType, depth: number): void {
    if (this.#peek() !== OPEN_BRACE) throw this.#unexpected();
    if (depth > NESTED_MESSAGES_MAX) throw new JsonError("proto: exceeded max recursion depth");
    this.#at++;
    const seen = new Set<Field | string>();
    while (this.#peek() !== CLOSE_BRACE) {
      const nameAt = this.#at;
      const field = type.byName.get(this.#string());
      this.#peek();
      // After the colon.
      this.#at++;
      if (field === undefined) this.#skip();
      else this.#field(field, seen, nameAt, depth);
      if (this.#peek() === COMMA) this.#at++;
    }
    this.#at++;
  }

  #field(field: Field, seen: Set<Field | string>, nameAt: number, depth: number): void {
    if (seen.has(field)) {
      throw this.#error(nameAt, `duplicate field ${this.#raw(nameAt)}`);
    }
    seen.add(field);
    if (this.#peek() === LETTER_N) return this.#skip();
    if (field.isRepeated) return this.#list(field, depth);
    const { oneof } = field;
    if (oneof !== "") {
      if (seen.has(oneof)) {
        const text = `error parsing ${this.#raw(nameAt)}, oneof ${oneof} is already set`;
        throw this.#error(nameAt, text);
      }
      seen.add(oneof);
    }
    this.#value(field, depth, true);
  }

  #list(field: Field, depth: number): void {
    if (this.#peek() !== OPEN_BRACKET) throw this.#unexpected();
    this.#at++;
    const isPacked = !["bytes", "string", "message"].includes(field.kind);
    const writer = this.#writer;
    if (isPacked) writer.uint32((field.number << 3) | DELIMITED);
    const start = isPacked ? writer.open() : 0;
    while (this.#peek() !== CLOSE_BRACKET) {
      this.#value(field, depth, !isPacked);
      if (this.#peek() === COMMA) this.#at++;
    }
    this.#at++;
    if (isPacked) writer.close(start);
  }

  #value(field: Field, depth: number, withTag: boolean): void {
    const writer = this.#writer;
    if (field.kind === "message") {
      if (this.#peek() !== OPEN_BRACE) throw this.#unexpected();
      writer.uint32((field.number << 3) | DELIMITED);
      const start = writer.open();
      this.#message(field.message(), depth + 1);
      writer.close(start);
      return;
    }
    this.#peek();
    const valueAt = this.#at;
    const value = this.#scalar(field);
    if (value === undefined) {
      const { kind, jsonName } = field;
      const text = `invalid value for ${kind} field ${jsonName}: ${this.#raw(valueAt)}`;
      throw this.#error(valueAt, text);
    }
    if (value === "unknown") return;
    // Zero values are left out, like in Go, unless presence matters.
    if (isZero(value) && field.oneof === "" && !field.isRepeated) return;
    if (withTag) {
      writer.uint32((field.number << 3) | (typeof value === "bigint" ? VARINT : DELIMITED));
    }
    if (typeof value === "bigint") writer.bigint64(value);
    else writer.bytes(value);
  }

  /** The value in its wire form; undefined if it does not fit the field. */
  #scalar(field: Field): bigint | Uint8Array | "unknown" | undefined {
    const isString = this.#text[this.#at] === QUOTE;
    switch (field.kind) {
      case "bytes":
        return isString ? decodeBase64(this.#string("latin1")) : undefined;
      case "string":
        return isString ? Buffer.from(this.#wellFormed()) : undefined;
      case "bool": {
        const word = isString ? "" : this.#word();
        if (word !== "true" && word !== "false") return undefined;
        return word === "true" ? 1n : 0n;
      }
      case "enum": {
        if (!isString) return parseInteger(this.#word(), "int32");
        const value = field.valuesByName.get(this.#string());
        return value === undefined ? "unknown" : BigInt(value);
      }
      case "message":
        return undefined;
      default:
        return parseInteger(isString ? this.#string() : this.#word(), field.kind);
    }
  }

  /** `latin1` is faster for text that should be ASCII. */
  #string(encoding: "utf8" | "latin1" = "utf8"): string {
    const text = this.#text;
    const from = this.#at;
    const quoteAt = shortStringEnd(text, from + 1);
    if (quoteAt >= 0) {
      this.#at = quoteAt + 1;
      return this.#ascii(from + 1, quoteAt);
    }
    this.#stepOverString();
    const to = this.#at;
    const isPlain = !text.subarray(from, to).includes(BACKSLASH);
    if (isPlain) return text.toString(encoding, from + 1, to - 1);
    return JSON.parse(text.toString("utf8", from, to)) as string;
  }

  /** A short string that follows the previous one. */
  #ascii(from: number, to: number): string {
    if (to > this.#partAt + this.#part.length) {
      this.#partAt = from;
      this.#part = this.#text.toString("latin1", from, from + PART_BYTES);
    }
    return this.#part.slice(from - this.#partAt, to - this.#partAt);
  }

  #wellFormed(): string {
    const start = this.#at;
    const text = this.#string();
    if (text.isWellFormed()) return text;
    throw this.#error(start, "invalid escape code in string", "syntax error ");
  }

  /** A number or a literal. */
  #word(): string {
    const start = this.#at;
    this.#skip();
    return this.#text.toString("latin1", start, this.#at);
  }

  /** Skips a value of any kind and depth. */
  #skip(): void {
    let depth = 0;
    do {
      const code = this.#peek();
      if (code === QUOTE) this.#stepOverString();
      else if (code === OPEN_BRACE || code === OPEN_BRACKET) {
        depth++;
        this.#at++;
      } else if (code === CLOSE_BRACE || code === CLOSE_BRACKET) {
        depth--;
        this.#at++;
      } else if (code === COMMA || code === 0x3a) this.#at++;
      else while (isWordCharacter(this.#text[this.#at] ?? 0)) this.#at++;
    } while (depth > 0);
  }

  #stepOverString(): void {
    const text = this.#text;
    const from = this.#at + 1;
    let to = text.indexOf(QUOTE, from);
    while (isEscaped(text, from, to)) to = text.indexOf(QUOTE, to + 1);
    this.#at = to + 1;
  }

  /** The token at a position, as it was sent. */
  #raw(start: number): string {
    const first = this.#text[start] ?? 0;
    if (first === OPEN_BRACE || first === OPEN_BRACKET) return String.fromCharCode(first);
    const before = this.#at;
    this.#at = start;
    this.#skip();
    const end = Math.min(this.#at, start + 4 * QUOTED_CHARACTERS_MAX);
    this.#at = before;
    const text = this.#text.toString("utf8", start, end);
    return text.length > QUOTED_CHARACTERS_MAX ? `${text.slice(0, QUOTED_CHARACTERS_MAX)}…` : text;
  }

  #unexpected(): JsonError {
    return this.#error(this.#at, `unexpected token ${this.#raw(this.#at)}`, "syntax error ");
  }

  #error(at: number, text: string, kind = ""): JsonError {
    let [line, column] = [1, 1];
    for (const byte of this.#text.subarray(0, at)) {
      if (byte === 0x0a) [line, column] = [line + 1, 1];
      // The first byte of a character, not a continuation byte.
      else if ((byte & 0xc0) !== 0x80) column++;
    }
    return new JsonError(`proto: ${kind}(line ${line}:${column}): ${text}`);
  }
}

/** The position of the quote that ends a short ASCII string without escapes; otherwise -1. */
function shortStringEnd(text: Buffer, from: number): number {
  for (let at = from; at <= from + SHORT_STRING_BYTES; at++) {
    const code = text[at] ?? BACKSLASH;
    if (code === QUOTE) return at;
    if (code === BACKSLASH || code > 0x7f) break;
  }
  return -1;
}

/** Whether an odd number of backslashes precedes a quote. */
function isEscaped(text: Buffer, from: number, quoteAt: number): boolean {
  let at = quoteAt;
  while (at > from && text[at - 1] === BACKSLASH) at--;
  return (quoteAt - at) % 2 === 1;
}

function isWordCharacter(code: number): boolean {
  return (code >= 0x30 && code <= 0x39) || code === 0x2b || code === 0x2d || code === 0x2e
    ? true
    : (code | 0x20) >= 0x61 && (code | 0x20) <= 0x7a;
}

function isZero(value: bigint | Uint8Array): boolean {
  return typeof value === "bigint" ? value === 0n : value.length === 0;
}

/**
 * Either alphabet, with or without padding; undefined if it is neither. Line breaks are skipped, but
 * as in etcd, they count for the length that decides whether there has to be padding.
 */
export function decodeBase64(given: string): Uint8Array | undefined {
  const text = /[\r\n]/.test(given) ? given.replace(/[\r\n]/g, "") : given;
  const isPadded = given.length % 4 === 0;
  let digits = text.length;
  if (isPadded && digits % 4 !== 0) return undefined;
  if (isPadded && text.endsWith("=")) digits -= text.endsWith("==") ? 2 : 1;
  if (digits % 4 === 1) return undefined;
  const isForUrls = text.includes("-") || text.includes("_");
  if (isForUrls && (text.includes("+") || text.includes("/"))) return undefined;
  const bytes = Buffer.from(text, "base64");
  // Node skips invalid characters, or stops at them.
  return bytes.length === Math.floor((digits * 3) / 4) ? bytes : undefined;
}

/** A whole number in any notation, within the range of its kind. */
export function parseInteger(text: string, kind: keyof typeof INTEGER_RANGES): bigint | undefined {
  if (SMALL_NUMBER.test(text)) return BigInt(text);
  if (text.length > NUMBER_CHARACTERS_MAX) return undefined;
  const [, sign = "", whole = "", fraction = "", exponent = "0"] = NUMBER.exec(text) ?? [];
  if (whole === "") return undefined;
  const digits = (whole + fraction).replace(/^0+/, "").replace(/0+$/, "");
  if (digits === "") return 0n;
  const trailing = (whole + fraction).length - (whole + fraction).replace(/0+$/, "").length;
  const shift = Number(exponent) - fraction.length + trailing;
  if (shift < 0 || digits.length + shift > DIGITS_MAX) return undefined;
  const value = BigInt(sign + digits + "0".repeat(shift));
  const [least, most] = INTEGER_RANGES[kind];
  return value >= least && value <= most ? value : undefined;
}
