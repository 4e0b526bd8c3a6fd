// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { bufferView, FREED_BYTES_MIN, freeBytes, newBytes } from "./free-bytes.ts";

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
