// SPDX-License-Identifier: Apache-2.0
//
// CRC-32C (Castagnoli), as the WAL, the .snap files and the HashKV use it.
//
// The work is done by a WebAssembly function of about 400 bytes that is assembled below: slicing by
// 16 with one 4-byte load per word. Up to about 700 bytes, the size of log records, that is faster than
// a native add-on with SSE 4.2, whose calls cost more.
// Inputs under 24 bytes are summed in JavaScript. The scratch memory is overwritten by every call
// and holds no state between calls.

import {
  ADD,
  constant,
  END,
  get,
  I32,
  instantiate,
  loopUntil,
  set,
  unsigned,
} from "./wasm-function.ts";

const POLYNOMIAL = 0x82f63b78;
const SLICES = 16;
const TABLE_BYTES = SLICES * 256 * 4;
const SMALL_BYTES = 24;

function buildTables(): Int32Array {
  const tables = new Int32Array(SLICES * 256);
  for (let index = 0; index < 256; index++) {
    let value = index;
    for (let bit = 0; bit < 8; bit++) value = value & 1 ? (value >>> 1) ^ POLYNOMIAL : value >>> 1;
    tables[index] = value;
  }
  for (let index = 256; index < tables.length; index++) {
    const before = tables[index - 256] ?? 0;
    tables[index] = (before >>> 8) ^ (tables[before & 0xff] ?? 0);
  }
  return tables;
}

const load = (offset: number): number[] => [0x28, 0, ...unsigned(offset)];
const loadByte = (offset: number): number[] => [0x2d, 0, ...unsigned(offset)];
const AND = 0x71;
const XOR = 0x73;
const SHL = 0x74;
const SHR_U = 0x76;

/** Looks up the four bytes of `local` in the tables `first`, `first - 1` and so on. */
function lookUpWord(local: number, first: number): number[] {
  const table = (slice: number) => load(slice * 1024);
  const middle = (shift: number) => [
    ...get(local),
    ...constant(shift),
    SHR_U,
    ...constant(1020),
    AND,
  ];
  return [
    ...get(local),
    ...constant(255),
    AND,
    ...constant(2),
    SHL,
    ...table(first),
    ...middle(6),
    ...table(first - 1),
    XOR,
    ...middle(14),
    ...table(first - 2),
    XOR,
    ...get(local),
    ...constant(24),
    SHR_U,
    ...constant(2),
    SHL,
    ...table(first - 3),
    XOR,
  ];
}

/** `(position, length, crc) -> crc` over the module's own memory, tables at offset 0. */
function functionBody(): number[] {
  const [position, length, crc, wholeEnd, end, first] = [0, 1, 2, 3, 4, 5];
  const words = [first, first + 1, first + 2, first + 3];
  const invert = [...get(crc), ...constant(-1), XOR];
  const step = (bytes: number) => [...get(position), ...constant(bytes), ADD, ...set(position)];
  return [
    ...invert,
    ...set(crc),
    ...get(position),
    ...get(length),
    ADD,
    ...set(end),
    ...get(position),
    ...get(length),
    ...constant(-16),
    AND,
    ADD,
    ...set(wholeEnd),
    ...loopUntil(wholeEnd, [
      ...words.flatMap((local, index) => [
        ...get(position),
        ...load(index * 4),
        ...(index === 0 ? [...get(crc), XOR] : []),
        ...set(local),
      ]),
      ...words.flatMap((local, index) => [
        ...lookUpWord(local, 15 - 4 * index),
        ...(index === 0 ? [] : [XOR]),
      ]),
      ...set(crc),
      ...step(16),
    ]),
    ...loopUntil(end, [
      ...get(crc),
      ...get(position),
      ...loadByte(0),
      XOR,
      ...constant(255),
      AND,
      ...constant(2),
      SHL,
      ...load(0),
      ...get(crc),
      ...constant(8),
      SHR_U,
      XOR,
      ...set(crc),
      ...step(1),
    ]),
    ...invert,
    END,
  ];
}

const tables = buildTables();
const { run: sum, memory } = instantiate([1, 6, I32, ...functionBody()]);
new Int32Array(memory).set(tables);
const scratch = new Uint8Array(memory, TABLE_BYTES);

/**
 * Returns the CRC-32C of the data behind `previous` followed by bytes [start, end), as an unsigned
 * 32-bit number. `previous` is a finished value; 0 means no data.
 */
export function crc32c(
  bytes: Uint8Array,
  previous = 0,
  start = 0,
  end: number = bytes.length,
): number {
  if (end - start < SMALL_BYTES) {
    let crc = ~previous;
    for (let index = start; index < end; index++) {
      crc = (tables[(crc ^ (bytes[index] as number)) & 0xff] as number) ^ (crc >>> 8);
    }
    return ~crc >>> 0;
  }
  let crc = previous;
  for (let from = start; from < end; from += scratch.length) {
    const to = Math.min(from + scratch.length, end);
    scratch.set(from === 0 && to === bytes.length ? bytes : bytes.subarray(from, to));
    crc = sum(TABLE_BYTES, to - from, crc);
  }
  return crc >>> 0;
}
