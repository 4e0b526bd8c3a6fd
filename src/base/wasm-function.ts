// SPDX-License-Identifier: Apache-2.0
//
// Assembles a WebAssembly module with one function, `(i32, i32, i32) -> i32`, and its own memory.

/** Of 64 KiB each. */
const MEMORY_PAGES = 2;

const I32 = 0x7f;
export const ADD = 0x6a;
export const END = 0x0b;
const GE_U = 0x4f;

/** An unsigned LEB128 number. */
function unsigned(value: number): number[] {
  return value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...unsigned(value >>> 7)];
}

/** A signed LEB128 number. */
export function signed(value: bigint): number[] {
  const [low, rest] = [Number(value & 0x7fn), value >> 7n];
  return rest === ((low & 0x40) === 0 ? 0n : -1n) ? [low] : [low | 0x80, ...signed(rest)];
}

export const get = (local: number): number[] => [0x20, local];
export const set = (local: number): number[] => [0x21, local];
export const constant = (value: number): number[] => [0x41, ...signed(BigInt(value))];

/** Runs `body` while `position` (local 0) is below the end in local `end`. */
export function loopUntil(end: number, body: readonly number[]): number[] {
  const leave = [...get(0), ...get(end), GE_U, 0x0d, 1];
  return [0x02, 0x40, 0x03, 0x40, ...leave, ...body, 0x0c, 0, END, END];
}

function moduleBytes(code: readonly number[]): Uint8Array<ArrayBuffer> {
  const section = (id: number, body: readonly number[]) => [id, ...unsigned(body.length), ...body];
  return new Uint8Array([
    0x00,
    0x61,
    0x73,
    0x6d,
    0x01,
    0x00,
    0x00,
    0x00,
    ...section(1, [1, 0x60, 3, I32, I32, I32, 1, I32]),
    ...section(3, [1, 0]),
    // With a maximum: without one, V8 reserves at least 4 GiB of address space.
    ...section(5, [1, 1, MEMORY_PAGES, MEMORY_PAGES]),
    ...section(7, [2, 1, 0x6d, 2, 0, 1, 0x63, 0, 0]),
    ...section(10, [1, ...unsigned(code.length), ...code]),
  ]);
}

/** The part of the WebAssembly API used here; neither `es2025` nor Node's types declare it. */
declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object) => { readonly exports: Record<string, unknown> };
  readonly Memory: new (limits: { initial: number }) => { readonly buffer: ArrayBuffer };
};

export interface WasmFunction {
  readonly run: (first: number, second: number, third: number) => number;
  readonly memory: ArrayBuffer;
}

/** `code`: the declarations of the locals, then the instructions. */
export function instantiate(code: readonly number[]): WasmFunction {
  const { exports } = new WebAssembly.Instance(new WebAssembly.Module(moduleBytes(code)));
  const memory = exports["m"];
  const run = exports["c"];
  if (!(memory instanceof WebAssembly.Memory) || typeof run !== "function") {
    throw new TypeError("the WebAssembly module does not export what it should");
  }
  return { run: run as WasmFunction["run"], memory: memory.buffer };
}
