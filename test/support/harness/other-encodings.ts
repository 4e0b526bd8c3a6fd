// SPDX-License-Identifier: Apache-2.0

import { enumValues, type FieldRow, messageFields } from "../../../src/api/gen/schema.ts";
import { WireReader } from "../../../src/base/wire-reader.ts";
import type { SeededRandom } from "./seeded-random.ts";

/** A varint, or the body of a field with a length. */
type Value = bigint | Uint8Array;

const VARINT_BYTES_MAX = 10;
/** No request has a field with such a number. */
const UNKNOWN_FIELDS = [15, 99, 1000, 2 ** 29 - 1];
const EMPTY = new Uint8Array(0);

const hasLength = (type: string): boolean =>
  type === "bytes" || type === "string" || type in messageFields;

/**
 * Writes a message as other protobuf libraries may: with explicit defaults, in another order, with
 * repeated and unknown fields, several members of a oneof, and long varints, at every depth.
 */
export class OtherEncodings {
  readonly #random: SeededRandom;
  readonly #percent: number;
  readonly #suitsOlderEtcd: boolean;

  /**
   * @param percent the chance of each deviation, at each place
   * @param suitsOlderEtcd omits what etcd 3.5 and 3.6 reject or read otherwise than protobuf specifies
   */
  constructor(random: SeededRandom, percent: number, suitsOlderEtcd = false) {
    this.#random = random;
    this.#percent = percent;
    this.#suitsOlderEtcd = suitsOlderEtcd;
  }

  /** Another encoding of a message that Go's encoder has written. */
  of(typeName: string, message: Uint8Array): Uint8Array {
    return Buffer.concat(this.#fieldsOf(typeName, message));
  }

  #fieldsOf(typeName: string, message: Uint8Array): Uint8Array[] {
    const rows = messageFields[typeName] ?? [];
    const values = valuesOf(message);
    // The order within each list matters, and that among the lists does not.
    const lists = rows.map((row) => this.#occurrences(row, values.get(row[0]) ?? [], rows));
    if (this.#deviates()) lists.push([this.#unknownField(rows)]);
    if (!this.#deviates()) return lists.flat();
    const next = () => this.#random.pick(lists.filter(({ length }) => length > 0)).shift() ?? EMPTY;
    return lists.flat().map(next);
  }

  #occurrences(row: FieldRow, values: Value[], rows: readonly FieldRow[]): Uint8Array[] {
    const [number, , type, isRepeated, oneof] = row;
    const isPlain = oneof === "" && !isRepeated && !(type in messageFields);
    if (isPlain && values.length === 0 && this.#deviates())
      values.push(hasLength(type) ? EMPTY : 0n);
    const fields = values.flatMap((value) =>
      this.#parts(row, value).map((part) => this.#field(number, part)),
    );
    if (fields.length === 0 || !this.#deviates()) return fields;
    // The last occurrence of a scalar counts, and the last member of a oneof.
    if (isPlain) return [this.#overwritten(row), ...fields];
    const rivals = rows.filter((other) => other !== row && oneof !== "" && other[4] === oneof);
    return rivals.length === 0 ? fields : [this.#overwritten(this.#random.pick(rivals)), ...fields];
  }

  #parts([, , type, isRepeated]: FieldRow, value: Value): Value[] {
    if (typeof value === "bigint") {
      if (type === "bool" && this.#deviates()) return [value * 300n];
      return [
        type in enumValues && value < 2n ** 32n && this.#deviates() ? value + 2n ** 32n : value,
      ];
    }
    if (!(type in messageFields)) return [value];
    const fields = this.#fieldsOf(type, value);
    if (isRepeated || this.#suitsOlderEtcd || !this.#deviates()) return [Buffer.concat(fields)];
    // The occurrences of a message are merged.
    const cut = this.#random.intBelow(fields.length + 1);
    return [Buffer.concat(fields.slice(0, cut)), Buffer.concat(fields.slice(cut))];
  }

  #overwritten([number, , type]: FieldRow): Uint8Array {
    if (type in messageFields) return this.#field(number, EMPTY);
    return this.#field(number, hasLength(type) ? Buffer.from("zz") : 1n);
  }

  #unknownField(rows: readonly FieldRow[]): Uint8Array {
    if (rows.length > 0 && !this.#suitsOlderEtcd && this.#random.chance(30)) {
      // A known number with another wire type is an unknown field too.
      const [number, , type] = this.#random.pick(rows);
      return this.#field(number, hasLength(type) ? 1n : EMPTY);
    }
    const number = this.#random.pick(UNKNOWN_FIELDS);
    const tag = (wire: number): Uint8Array => this.#varint(BigInt(number * 8 + wire));
    return this.#random.pick([
      this.#field(number, 7n),
      this.#field(number, this.#random.bytes(3)),
      Buffer.concat([tag(1), this.#random.bytes(8)]),
      Buffer.concat([tag(5), this.#random.bytes(4)]),
      Buffer.concat([tag(3), this.#field(1, 1n), tag(4)]),
    ]);
  }

  #field(number: number, value: Value): Uint8Array {
    const tag = BigInt(number * 8);
    if (typeof value === "bigint") return Buffer.concat([this.#varint(tag), this.#varint(value)]);
    return Buffer.concat([this.#varint(tag + 2n), this.#varint(BigInt(value.length)), value]);
  }

  #varint(value: bigint): Uint8Array {
    const bytesMin = this.#deviates() ? 1 + this.#random.intBelow(VARINT_BYTES_MAX) : 1;
    const groups: number[] = [];
    for (let rest = value; rest > 0n || groups.length < bytesMin; rest >>= 7n)
      groups.push(Number(rest & 0x7fn));
    return Uint8Array.from(groups, (group, at) => (at < groups.length - 1 ? group | 0x80 : group));
  }

  #deviates(): boolean {
    return this.#random.chance(this.#percent);
  }
}

function valuesOf(message: Uint8Array): Map<number, Value[]> {
  const values = new Map<number, Value[]>();
  for (const reader = new WireReader(message); reader.position < reader.end;) {
    const tag = reader.tag();
    const value = (tag & 7) === 0 ? reader.uint64() : reader.bytes();
    values.set(tag >>> 3, [...(values.get(tag >>> 3) ?? []), value]);
  }
  return values;
}
