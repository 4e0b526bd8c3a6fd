// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import {
  BytesPool,
  beforeTransfer,
  bufferView,
  FREED_BYTES_MIN,
  freeBytes,
  newBytes,
} from "./free-bytes.ts";

test.each([100, FREED_BYTES_MIN])("a view of %i new bytes is a Buffer that shares them", (size) => {
  const bytes = newBytes(size);
  const view = bufferView(bytes.buffer, bytes.byteOffset + 2, 3);
  bytes.write("abcdefg");
  expect(bytes.length).toBe(size);
  expect(Buffer.isBuffer(view)).toBe(true);
  expect(view.toString()).toBe("cde");
  expect(view.subarray(1)).toEqual(Buffer.from("de"));
});

test("freed bytes and their views are empty", () => {
  const bytes = newBytes(FREED_BYTES_MIN);
  const view = bufferView(bytes.buffer, 2, 3);
  freeBytes(view);
  expect([bytes.length, view.length]).toEqual([0, 0]);
});

/** Whether a buffer has been used before; it has from now on. */
function mark(bytes: Buffer): boolean {
  const wasMarked = bytes[0] === 1;
  bytes[0] = 1;
  return wasMarked;
}

test("a pool reuses freed memory, which its old views cannot reach", () => {
  const pool = new BytesPool(FREED_BYTES_MIN, 2);
  const first = pool.take();
  mark(first);
  expect(mark(pool.take())).toBe(false);
  freeBytes(first);
  const again = pool.take();
  expect([mark(again), again.length, first.length]).toEqual([true, FREED_BYTES_MIN, 0]);
  freeBytes(first);
  expect([mark(pool.take()), again.length]).toEqual([false, FREED_BYTES_MIN]);
});

test("a pool reuses no more buffers than its limit", () => {
  const pool = new BytesPool(FREED_BYTES_MIN, 2);
  const takeThree = (): Buffer[] => [pool.take(), pool.take(), pool.take()];
  const first = takeThree();
  first.forEach(mark);
  first.forEach(freeBytes);
  expect(takeThree().map(mark)).toEqual([true, true, false]);
});

test("a pool whose memory goes to another thread stops reusing it", () => {
  const pool = new BytesPool(FREED_BYTES_MIN, 2);
  const [gone, kept] = [pool.take(), pool.take()];
  mark(kept);
  beforeTransfer(gone.buffer as ArrayBuffer);
  freeBytes(kept);
  const next = pool.take();
  expect(mark(next)).toBe(false);
  freeBytes(next);
  expect(mark(pool.take())).toBe(false);
});
