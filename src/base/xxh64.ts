// SPDX-License-Identifier: Apache-2.0
//
// The low 32 bits of XXH64 with seed 0, which Zstandard uses as its checksum too. For a page of the
// store it takes a quarter of the time of our CRC-32C, which has no processor instruction in WebAssembly.

import { invariant } from "./invariant.ts";
import { ADD, constant, END, get, instantiate, loopUntil, set, signed } from "./wasm-function.ts";

const PRIME_1 = 0x9e3779b185ebca87n;
const PRIME_2 = 0xc2b2ae3d27d4eb4fn;
const PRIME_3 = 0x165667b19e3779f9n;
const PRIME_4 = 0x85ebca77c2b2ae63n;
const STRIPE_BYTES = 32;

const I64 = 0x7e;
const LOAD = 0x29;
const ADD_64 = 0x7c;
const MUL = 0x7e;
const XOR = 0x85;
const SHR_U = 0x88;
const ROTL = 0x89;
const WRAP = 0xa7;
const EXTEND_U = 0xad;

/** The locals: two of the three parameters, then those of 64 bits. */
const [POSITION, LENGTH, HASH] = [0, 1, 3];
const LANES = [4, 5, 6, 7];

const wide = (value: bigint): number[] => [0x42, ...signed(BigInt.asIntN(64, value))];
const times = (value: bigint): number[] => [...wide(value), MUL];
const rotate = (bits: bigint): number[] => [...wide(bits), ROTL];
const shifted = (bits: bigint): number[] => [...get(HASH), ...get(HASH), ...wide(bits), SHR_U, XOR];

/** `(0, length, unused) -> hash` of the start of the module's memory. */
function functionBody(): number[] {
  const seeds = [PRIME_1 + PRIME_2, PRIME_2, 0n, -PRIME_1];
  const round = (lane: number, at: number): number[][] => [
    [...get(POSITION), LOAD, 0, 8 * at, ...times(PRIME_2)],
    [...get(lane), ADD_64, ...rotate(31n), ...times(PRIME_1), ...set(lane)],
  ];
  const advance = [...get(POSITION), ...constant(STRIPE_BYTES), ADD, ...set(POSITION)];
  const merge = (lane: number): number[][] => [
    [...get(lane), ...times(PRIME_2), ...rotate(31n), ...times(PRIME_1), XOR],
    [...times(PRIME_1), ...wide(PRIME_4), ADD_64],
  ];
  return [
    ...seeds.map((seed, at) => [...wide(seed), ...set(LANES[at] as number)]),
    loopUntil(LENGTH, [...LANES.flatMap(round).flat(), ...advance]),
    wide(0n),
    ...[1n, 7n, 12n, 18n].map((bits, at) => [...get(LANES[at] as number), ...rotate(bits), ADD_64]),
    ...LANES.flatMap(merge),
    [...get(LENGTH), EXTEND_U, ADD_64, ...set(HASH)],
    [...shifted(33n), ...times(PRIME_2), ...set(HASH)],
    [...shifted(29n), ...times(PRIME_3), ...set(HASH)],
    [...shifted(32n), WRAP, END],
  ].flat();
}

const { run, memory } = instantiate([1, 1 + LANES.length, I64, ...functionBody()]);
const scratch = new Uint8Array(memory);

/** For 32 bytes to 128 KiB, in multiples of 32 bytes. */
export function xxh64Low(bytes: Uint8Array): number {
  invariant(bytes.length > 0 && bytes.length % STRIPE_BYTES === 0, "XXH64 gets whole stripes");
  scratch.set(bytes);
  return run(0, bytes.length, 0) >>> 0;
}
