// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { ChunkError, ChunkedBody } from "./chunked-body.ts";

function decode(...pieces: readonly string[]): { text: string; isOpen: boolean } {
  let text = "";
  let isOpen = true;
  const body = new ChunkedBody((bytes, start, end) => {
    text += Buffer.from(bytes.subarray(start, end)).toString("latin1");
  });
  for (const piece of pieces) isOpen = body.push(Buffer.from(`<${piece}>`), 1, 1 + piece.length);
  return { text, isOpen };
}

test("a body is the same wherever it is cut", () => {
  const wire = "3\r\n0\r\n\r\n00A;name=1\r\n0123456789\r\nb\r\n\r\n\r\n;\r\n0\r\n.\r\n";
  const body = { text: "0\r\n0123456789\r\n\r\n;\r\n0\r\n.", isOpen: true };
  expect(decode(...wire)).toEqual(body);
  for (let cut = 0; cut <= wire.length; cut++) {
    expect(decode(wire.slice(0, cut), wire.slice(cut))).toEqual(body);
  }
});

test("nothing is read after the last chunk", () => {
  expect(decode("1\r\na\r\n0\r\n\r\n1\r\nb\r\n")).toEqual({ text: "a", isOpen: false });
});

test.each([
  ["a size that is not a number", "1g\r\n"],
  ["a negative size", "-1\r\n"],
  ["a missing size", "\r\n"],
  ["a size that overflows", `${"f".repeat(16)}\r\n`],
  ["data beyond the size", "1\r\nab\r\n"],
  ["a header without an end", `1;${"x".repeat(5000)}`],
])("%s is rejected", (_name, wire) => {
  expect(() => decode(wire)).toThrow(ChunkError);
});
