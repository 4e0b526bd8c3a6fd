// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { PAGES_MAX, PageCounts } from "./page-counts.ts";

const END = Buffer.from("z");
const behind = (key: string): Buffer => Buffer.from(`${key}\0`);

test("what follows a page is known for that end and revision only", () => {
  const pages = new PageCounts();
  expect(pages.known(behind("a"), END, 5)).toBeUndefined();
  pages.note(Buffer.from("a"), END, 5, 70);
  expect(pages.known(behind("a"), END, 5)).toBe(70);
  for (const from of ["a", "b\0", "", "\0", "a\0\0"]) {
    expect(pages.known(Buffer.from(from), END, 5)).toBeUndefined();
  }
  expect(pages.known(behind("a"), END, 6)).toBeUndefined();
  expect(pages.known(behind("a"), Buffer.from("y"), 5)).toBeUndefined();
});

test("the oldest pages are forgotten, and long bounds are never kept", () => {
  const pages = new PageCounts();
  for (let at = 0; at <= PAGES_MAX; at++) pages.note(Buffer.from(`key${at}`), END, 5, at);
  expect(pages.known(behind("key0"), END, 5)).toBeUndefined();
  expect(pages.known(behind("key1"), END, 5)).toBe(1);
  const long = "k".repeat(5000);
  pages.note(Buffer.from(long), END, 5, 1);
  expect(pages.known(behind(long), END, 5)).toBeUndefined();
  expect(pages.known(behind("key1"), END, 5)).toBe(1);
});

test("the nearest earlier page is one of the same end and revision", () => {
  const pages = new PageCounts();
  pages.note(Buffer.from("c"), END, 5, 50);
  pages.note(Buffer.from("a"), END, 5, 70);
  pages.note(Buffer.from("d"), END, 6, 40);
  pages.note(Buffer.from("d"), Buffer.from("y"), 5, 30);
  pages.note(Uint8Array.of(0xe0), END, 5, 1);
  expect(pages.before(Buffer.from("e"), END, 5)).toEqual({ from: behind("c"), count: 50 });
  expect(pages.before(Buffer.from("c"), END, 5)).toEqual({ from: behind("a"), count: 70 });
  expect(pages.before(Buffer.from("a"), END, 5)).toBeUndefined();
});
