// SPDX-License-Identifier: Apache-2.0
//
// CRC-32C (Castagnoli), as the WAL, the .snap files and the HashKV use it.
//
// The work is done by a WebAssembly function of about 400 bytes that is assembled below: slicing by
// 16 with one 4-byte load per word. Measured on Node 26, Xeon at 2.5 GHz, nanoseconds per call,
// best of 25 rounds, copying into the WebAssembly memory included:
//
//   bytes                          16    64   300   1024   4096   65536
//   JavaScript, slicing by 8       38   107   427   1421   5556   89385
//   JavaScript, slicing by 16      58    93   371   1165   4608   73652
//   this                           70    71   207    522   1978   31627
//   native add-on with SSE 4.2    208   227   288    432   1076   13463
//
// So it is fastest up to about 700 bytes, the size of log records, and needs no external binary.
// Inputs under 24 bytes are summed in JavaScript. The scratch memory is overwritten by every call
// and holds no state between calls.

const POLYNOMIAL = 0x82f63b78;
const SLICES = 16;
const TABLE_BYTES = SLICES * 256 * 4;
const SCRATCH_PAGES = 2;
const PAGE_BYTES = 65536;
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

/** An unsigned LEB128 number. */
function unsigned(value: number): number[] {
  return value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...unsigned(value >>> 7)];
}

/** A signed LEB128 number. */
function signed(value: number): number[] {
  const rest = value >> 7;
  const last = (rest === 0 && (value & 0x40) === 0) || (rest === -1 && (value & 0x40) !== 0);
  return last ? [value & 0x7f] : [(value & 0x7f) | 0x80, ...signed(rest)];
}

const get = (local: number): number[] => [0x20, local];
const set = (local: number): number[] => [0x21, local];
const constant = (value: number): number[] => [0x41, ...signed(value)];
const load = (offset: number): number[] => [0x28, 0, ...unsigned(offset)];
const loadByte = (offset: number): number[] => [0x2d, 0, ...unsigned(offset)];
const AND = 0x71;
const XOR = 0x73;
const SHL = 0x74;
const SHR_U = 0x76;
const ADD = 0x6a;
const GE_U = 0x4f;
const END = 0x0b;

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

/** Runs `body` while `position` (local 0) is below the end in local `end`. */
function loopUntil(end: number, body: readonly number[]): number[] {
  const leave = [...get(0), ...get(end), GE_U, 0x0d, 1];
  return [0x02, 0x40, 0x03, 0x40, ...leave, ...body, 0x0c, 0, END, END];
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

function moduleBytes(): Uint8Array<ArrayBuffer> {
  const section = (id: number, body: readonly number[]) => [id, ...unsigned(body.length), ...body];
  const i32 = 0x7f;
  const code = [1, 6, i32, ...functionBody()];
  return new Uint8Array([
    0x00,
    0x61,
    0x73,
    0x6d,
    0x01,
    0x00,
    0x00,
    0x00,
    ...section(1, [1, 0x60, 3, i32, i32, i32, 1, i32]),
    ...section(3, [1, 0]),
    ...section(5, [1, 0, SCRATCH_PAGES]),
    ...section(7, [2, 1, 0x6d, 2, 0, 1, 0x63, 0, 0]),
    ...section(10, [1, ...unsigned(code.length), ...code]),
  ]);
}

/** The part of the WebAssembly API used here; neither `es2024` nor Node's types declare it. */
declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object) => { readonly exports: Record<string, unknown> };
  readonly Memory: new (limits: { initial: number }) => { readonly buffer: ArrayBuffer };
};

type Sum = (position: number, length: number, crc: number) => number;

function instantiate(): { readonly sum: Sum; readonly scratch: Uint8Array } {
  const { exports } = new WebAssembly.Instance(new WebAssembly.Module(moduleBytes()));
  const memory = exports["m"];
  const sum = exports["c"];
  if (!(memory instanceof WebAssembly.Memory) || typeof sum !== "function") {
    throw new TypeError("the CRC-32C module does not export what it should");
  }
  new Int32Array(memory.buffer).set(tables);
  const scratch = new Uint8Array(
    memory.buffer,
    TABLE_BYTES,
    PAGE_BYTES * SCRATCH_PAGES - TABLE_BYTES,
  );
  return { sum: (position, length, crc) => Number(sum(position, length, crc)), scratch };
}

const tables = buildTables();
const { sum, scratch } = instantiate();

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
