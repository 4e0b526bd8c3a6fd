// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { chart } from "./cluster/cluster-screen.ts";
import {
  bytesText,
  countText,
  endOf,
  escapeForTerminal,
  fitLeft,
  fitRight,
  millisecondsText,
  spanText,
  widthOf,
} from "./text.ts";

test.each([
  ["plain {}", "plain {}"],
  ['{"a":"\\n"}', '{"a":"\\n"}'],
  ["\x1b[2J\x1b]0;x\x07", "\\x1b[2J\\x1b]0;x\\a"],
  ["\u009b31m\u202e\u2028", "\\u009b31m\\u202e\\u2028"],
  ["日本語 é", "日本語 é"],
  ["☺\ufe0f", "☺\\U0000fe0f"],
])("%j is shown as %j", (told, text) => {
  expect(escapeForTerminal(told)).toBe(text);
  expect(escapeForTerminal(Buffer.from(told))).toBe(text);
});

test("a lone byte is shown as its number", () => {
  expect(escapeForTerminal(Uint8Array.of(0x61, 0xff))).toBe("a\\xff");
});

test("texts fill exactly the columns that they are given", () => {
  for (const text of [
    "",
    "abc",
    "abcdefgh",
    "日本語日本語",
    "e\u0301e\u0301e\u0301e\u0301e\u0301e\u0301",
  ]) {
    for (let width = 1; width < 10; width++) {
      expect([widthOf(fitLeft(text, width)), widthOf(fitRight(text, width))]).toEqual([
        width,
        width,
      ]);
    }
  }
  expect(fitLeft("日本語", 5)).toBe("日本…");
});

test("figures are short", () => {
  expect([0, 999, 1000, 25_480, 1.4e9, 8e9, 2 ** 31].map(bytesText)).toEqual([
    "0 B",
    "999 B",
    "1.0 kB",
    "25 kB",
    "1.4 GB",
    "8.0 GB",
    "2.1 GB",
  ]);
  expect([0, 999, 12_845_551].map(countText)).toEqual(["0", "999", "12,845,551"]);
  expect([0.94, 12.4, 1234].map(millisecondsText)).toEqual(["0.9 ms", "12 ms", "1.2 s"]);
  expect([0, 12_999, 60_000, 200_000, 7_500_000, 273_600_000].map(spanText)).toEqual([
    "0 s",
    "12 s",
    "1 min",
    "3 min 20 s",
    "2 h 5 min",
    "3 d 4 h",
  ]);
});

test("a chart fills its height, and tells nothing from not known", () => {
  expect(chart([undefined, 0, 4, 8], 5, 1)).toEqual(["  ▁▅█"]);
  expect(chart([0, 4, 8], 3, 2)).toEqual([" ▁█", "▁██"]);
  expect(chart([1, 2, 3, 8], 2, 1)).toEqual(["▄█"]);
  expect(chart([0, 0], 2, 2)).toEqual(["  ", "▁▁"]);
});

test("a long key keeps its end, which has the name of its object", () => {
  expect(
    ["pods/a/web", "deployments/a/web", "a/日本語日本語"].map((key) => endOf(key, 10)),
  ).toEqual(["pods/a/web", "…nts/a/web", "…語日本語"]);
});
