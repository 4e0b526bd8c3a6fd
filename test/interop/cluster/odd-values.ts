// SPDX-License-Identifier: Apache-2.0

import { enumValues, messageFields } from "../../../src/api/gen/schema.ts";
import { WireReader } from "../../../src/base/wire-reader.ts";
import { WireWriter } from "../../../src/base/wire-writer.ts";
import type { SeededRandom } from "../../support/harness/seeded-random.ts";

const latin1 = (text: string): Buffer => Buffer.from(text, "latin1");
const hex = (text: string): Buffer => Buffer.from(text, "hex");

/** They are few, so that a later request often names what an earlier one has created. */
const TEXTS = [
  ...["", "\0", "a\nb\x1b", "__proto__", "QQ=\n=", "\xef\xbb\xbfu1", "\xef\xbf\xbd"],
  ...["jos\xe9", "jos\xe8", "\xc3\xa9\xc3", "\xed\xb3\xa9", "\xf0\x9f\x92\xa9\xff"],
  ...[1978, 1979, 1980, 32_768].map((length) => "n".repeat(length)),
  "\xe9".repeat(3000),
].map(latin1);
const LONG_TEXTS = ["QUJD".repeat(300_000), "a\xe9".repeat(50_000), "n".repeat(32_769)].map(latin1);
const SMALL_NUMBERS = [-(2n ** 31n), -2n, -1n, 1n, 2n, 3n, 9n, 2n ** 31n - 1n, 2n ** 32n + 1n];
const NUMBERS = [...SMALL_NUMBERS, 9_000_000_000n, 2n ** 53n + 1n, 2n ** 63n - 1n, -(2n ** 63n)];
const UNKNOWN_FIELDS = [
  // Groups: 300 deep, with another number at the end, and with a field 0.
  "9b06".repeat(300) + "9c06".repeat(300),
  "9b06a406",
  "9b0600019c06",
  // A varint of 70 bits, and a field number of 30 bits whose lowest bits are those of field 1.
  "9806ffffffffffffffffff7f",
  "8a808080100178",
].map(hex);

/** Puts odd and very long values into the fields of encoded messages, at any depth. */
export class OddValues {
  readonly #random: SeededRandom;

  constructor(random: SeededRandom) {
    this.#random = random;
  }

  /** Each field, whether it is set or not, changes with the given probability. */
  into(typeName: string, message: Uint8Array, percent: number): Uint8Array {
    const fields = messageFields[typeName] ?? [];
    const writer = new WireWriter();
    for (const reader = new WireReader(message); reader.position < reader.end;) {
      const tag = reader.tag();
      const type = fields.find(([number]) => number === tag >>> 3)?.[2] ?? "";
      writer.uint32(tag);
      if ((tag & 7) === 0) writer.bigint64(reader.uint64());
      else if (type in messageFields) writer.bytes(this.into(type, reader.bytes(), percent));
      else writer.bytes(reader.bytes());
    }
    // The last occurrence of a field counts.
    for (const [number, , type] of fields) {
      if (!(type in messageFields) && this.#random.chance(percent))
        this.#write(writer, number, type);
    }
    if (this.#random.chance(2)) writer.raw(this.#random.pick(UNKNOWN_FIELDS));
    return writer.copy();
  }

  #write(writer: WireWriter, number: number, type: string): void {
    const random = this.#random;
    const isText = type === "string" || type === "bytes";
    writer.uint32((number << 3) | (isText ? 2 : 0));
    if (isText) writer.bytes(random.pick(random.chance(1) ? LONG_TEXTS : TEXTS));
    else writer.bigint64(random.pick(type in enumValues ? SMALL_NUMBERS : NUMBERS));
  }
}
