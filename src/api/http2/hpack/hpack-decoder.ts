// SPDX-License-Identifier: Apache-2.0

import { HeaderEntry, HeaderKind } from "./header-entry.ts";
import { HpackTable } from "./hpack-table.ts";
import { huffmanDecode } from "./huffman.ts";

/** An invalid HPACK header block; the connection cannot continue after it. */
export class HpackError extends Error {
  override readonly name = "HpackError";
}

/** The largest integer in a block: far above any length, far below the limit of bit shifts. */
const INTEGER_MAX = 0xff_ffff;
const SCRATCH_BYTES = 4096;
/** Up to this length a loop over a value's characters is faster than a regular expression. */
const SHORT_VALUE_BYTES = 64;
/** Maximum number of fields in a list, whatever their size: each is an object. */
const FIELDS_MAX = 65_536;
/** How much of a too long block is still decoded, only for the table. */
const OVERLONG_BYTES_MAX = 16 * 1024;

/** Decodes header blocks in the order in which they arrive on one connection. */
export class HpackDecoder {
  readonly table = new HpackTable();
  /** True if the last block was longer than the limit; its fields are then incomplete. */
  truncated = false;
  /** The size of the last list by HPACK's rule. */
  listBytes = 0;
  readonly #listBytesMax: number;
  #bytes: Buffer = Buffer.alloc(0);
  #position = 0;
  #end = 0;
  #scratch = Buffer.allocUnsafe(SCRATCH_BYTES);

  /** A list is truncated beyond `listBytesMax` bytes of fields (counted by HPACK's rule). */
  constructor(listBytesMax: number) {
    this.#listBytesMax = listBytesMax;
  }

  /**
   * Decodes one whole block. A list over the limit still updates the table, so that later blocks
   * decode, unless it is far too long. Throws an `HpackError`.
   */
  decode(bytes: Buffer, start: number, end: number): HeaderEntry[] {
    this.#bytes = bytes;
    this.#position = start;
    this.#end = end;
    this.truncated = false;
    const fields: HeaderEntry[] = [];
    this.listBytes = 0;
    this.#sizeUpdates();
    let keptUpTo = this.#position;
    while (this.#position < end) {
      const field = this.#field();
      this.listBytes += field.bytes;
      this.truncated ||= this.listBytes > this.#listBytesMax || fields.length === FIELDS_MAX;
      if (!this.truncated) {
        fields.push(field);
        keptUpTo = this.#position;
      } else if (this.#position - keptUpTo > OVERLONG_BYTES_MAX) {
        throw new HpackError("header list far above the limit");
      }
    }
    return fields;
  }

  /** Table size updates are allowed only at the start of a block. */
  #sizeUpdates(): void {
    while (this.#position < this.#end && ((this.#bytes[this.#position] ?? 0) & 0xe0) === 0x20) {
      if (!this.table.resize(this.#integer(0x1f))) {
        throw new HpackError("table size update above the announced limit");
      }
    }
  }

  #field(): HeaderEntry {
    const first = this.#bytes[this.#position] ?? 0;
    if (first >= 0x80) return this.#indexed(this.#integer(0x7f));
    if (first >= 0x40) {
      const entry = this.#literal(this.#integer(0x3f));
      this.table.insert(entry);
      return entry;
    }
    if (first >= 0x20) throw new HpackError("table size update inside a block");
    return this.#literal(this.#integer(0x0f));
  }

  #indexed(index: number): HeaderEntry {
    const entry = this.table.entry(index);
    if (entry === undefined) throw new HpackError(`index ${index} is not in the table`);
    return entry;
  }

  #literal(nameIndex: number): HeaderEntry {
    if (nameIndex === 0) {
      const name = this.#string();
      return this.#checked(new HeaderEntry(name, this.#string()));
    }
    const named = this.#indexed(nameIndex);
    return this.#checked(new HeaderEntry(named.name, this.#string(), named.kind));
  }

  /** A value with a control character makes the request malformed, not the block undecodable. */
  #checked(entry: HeaderEntry): HeaderEntry {
    const { value } = entry;
    if (value.length > SHORT_VALUE_BYTES) {
      // biome-ignore lint/suspicious/noControlCharactersInRegex: they are what is looked for.
      if (!/[\x00-\x08\x0a-\x1f\x7f]/.test(value)) return entry;
      return new HeaderEntry(entry.name, value, HeaderKind.malformed);
    }
    for (let index = 0; index < value.length; index++) {
      const code = value.charCodeAt(index);
      if ((code < 0x20 && code !== 0x09) || code === 0x7f) {
        return new HeaderEntry(entry.name, value, HeaderKind.malformed);
      }
    }
    return entry;
  }

  #integer(mask: number): number {
    let value = (this.#bytes[this.#position++] ?? 0) & mask;
    if (value < mask) return value;
    let scale = 1;
    for (;;) {
      if (this.#position >= this.#end) throw new HpackError("truncated integer");
      const byte = this.#bytes[this.#position++] ?? 0;
      value += (byte & 0x7f) * scale;
      if (value > INTEGER_MAX || scale > INTEGER_MAX) throw new HpackError("integer too large");
      if (byte < 0x80) return value;
      scale *= 0x80;
    }
  }

  #string(): string {
    if (this.#position >= this.#end) throw new HpackError("truncated string");
    const huffman = (this.#bytes[this.#position] ?? 0) >= 0x80;
    const length = this.#integer(0x7f);
    const start = this.#position;
    const end = start + length;
    if (end > this.#end) throw new HpackError("truncated string");
    this.#position = end;
    if (!huffman) return latin1(this.#bytes, start, end);
    if (this.#scratch.length < length * 2) this.#scratch = Buffer.allocUnsafe(length * 2);
    const decoded = huffmanDecode(this.#bytes, start, end, this.#scratch);
    if (decoded < 0) throw new HpackError("invalid Huffman code");
    const text = latin1(this.#scratch, 0, decoded);
    if (this.#scratch.length > SCRATCH_BYTES) this.#scratch = Buffer.allocUnsafe(SCRATCH_BYTES);
    return text;
  }
}

/** One character per octet; short strings are built in JavaScript. */
function latin1(bytes: Buffer, start: number, end: number): string {
  if (end - start > 24) return bytes.toString("latin1", start, end);
  let text = "";
  for (let position = start; position < end; position++) {
    text += String.fromCharCode(bytes[position] ?? 0);
  }
  return text;
}
