// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { readRawLine } from "./terminal.ts";

function typed(text: string, encoding: BufferEncoding = "utf8"): string | undefined {
  const bytes = [...Buffer.from(text, encoding)];
  return readRawLine(() => bytes.shift());
}

test.each([
  ["secret\rnext", "secret"],
  ["\bpä\x7fx\bw\n", "pw"],
  ["wrong\x15right\r", "right"],
  ["\x04", undefined],
])("the keys %j are the line %j", (keys, line) => {
  expect(typed(keys)).toBe(line);
});

test("Ctrl+C and another code page are errors", () => {
  expect(() => typed("ab\x03")).toThrow(expect.objectContaining({ exitCode: 130 }));
  expect(() => typed("pä\r", "latin1")).toThrow("chcp 65001");
});
