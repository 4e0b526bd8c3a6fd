// SPDX-License-Identifier: Apache-2.0

import { describe, expect, test } from "vitest";
import { crc32c, crc32cOfParts } from "./crc32c.ts";

/** Bit by bit from the polynomial: slow and obvious. */
function naive(bytes: Uint8Array, previous = 0): number {
  let crc = ~previous;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ 0x82f63b78 : crc >>> 1;
  }
  return ~crc >>> 0;
}

function pattern(length: number): Uint8Array {
  return Uint8Array.from({ length }, (_, index) => (index * 131 + (index >> 7) * 17 + 5) & 0xff);
}

describe("crc32c", () => {
  test("gives the published check values", () => {
    expect(crc32c(Buffer.from("123456789"))).toBe(0xe3069283);
    expect(crc32c(Buffer.from("key"))).toBe(1084519789);
    expect(crc32c(new Uint8Array(32))).toBe(0x8a9136aa);
    expect(crc32c(new Uint8Array(32).fill(0xff))).toBe(0x62a8ab43);
  });

  test.for([
    [0, 2000],
    [111_300, 111_400],
    [114_660, 114_700],
    [300_001, 300_002],
  ] as const)(
    "agrees with the bitwise definition at every alignment from %i to %i bytes",
    (row) => {
      const [shortest, longest] = row;
      const bytes = pattern(longest + 16);
      const wrong: string[] = [];
      for (let start = 0; start < 16; start++) {
        let wanted = naive(bytes.subarray(start, start + shortest), 0xdeadbeef);
        for (let end = start + shortest; end <= start + longest; end++) {
          if (crc32c(bytes, 0xdeadbeef, start, end) !== wanted) wrong.push(`${start} to ${end}`);
          wanted = naive(bytes.subarray(end, end + 1), wanted);
        }
      }
      expect(wrong).toEqual([]);
    },
  );

  test.for([false, true])("sums parts like one input; with other sums between: %s", (isMixed) => {
    // The twenty parts of 4,096 bytes overflow the memory in which short parts are joined.
    const lengths = [0, 17, 24, 25, 4097, ...Array<number>(20).fill(4096), 3, 250_000, 4001];
    const bytes = pattern(lengths.reduce((a, b) => a + b));
    const crc = crc32cOfParts(0xdeadbeef, (add) => {
      let at = 0;
      for (const length of lengths) {
        add(bytes, at, at + length);
        at += length;
        if (isMixed) expect(crc32c(new Uint8Array(32))).toBe(0x8a9136aa);
      }
    });
    expect(crc).toBe(naive(bytes, 0xdeadbeef));
  });

  test("forgets the parts of a sum that has failed", () => {
    const failing = () =>
      crc32cOfParts(0, (add) => {
        add(pattern(100), 0, 100);
        throw new Error("unreadable");
      });
    expect(failing).toThrow("unreadable");
    expect(crc32cOfParts(7, () => {})).toBe(7);
  });

  test("sums a range without its surroundings", () => {
    const bytes = pattern(200_000);
    for (const [start, end] of [
      [3, 20],
      [3, 500],
      [1, 150_000],
      [0, 131_072],
      [7, 7],
    ] as const) {
      expect(crc32c(bytes, 9, start, end)).toBe(naive(bytes.subarray(start, end), 9));
    }
  });

  test("continues from a previous value as if the bytes had been in one piece", () => {
    const bytes = pattern(1000);
    for (const cut of [0, 1, 23, 24, 500, 999, 1000]) {
      expect(crc32c(bytes.subarray(cut), crc32c(bytes.subarray(0, cut)))).toBe(crc32c(bytes));
    }
  });
});
