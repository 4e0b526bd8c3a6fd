// SPDX-License-Identifier: Apache-2.0

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { KeyPattern, patternOf } from "./key-pattern.ts";

const binary = (text: string): string => Buffer.from(text).toString("latin1");

test.each([
  ["/app/*", "/app/a/b", true],
  ["/app/*", "/app/", true],
  ["/app/*", "/x/app/a", false],
  ["app", "/app/a", false],
  ["*/jobs/*", "/app/jobs/1", true],
  ["/a/?", "/a/é", true],
  ["/a/??", "/a/é", false],
  ["/a/é*", "/a/été", true],
  ["a,b", "a,b", true],
  ["a.[b]", "a.[b]", true],
  ["a\\*", "ab", false],
  ["a\\*", "a*", true],
  ["a\\x00*", "a\0\n", true],
  ["a\\", "a\\", true],
])("the pattern %j for the key %j is %s", (pattern, key, matches) => {
  expect(new KeyPattern(pattern).matches(binary(key))).toBe(matches);
});

test("a pattern agrees with the regular expression that it stands for", async () => {
  const text = (letters: string) => fc.string({ unit: fc.constantFrom(...letters), maxLength: 8 });
  await fc.assert(
    fc.property(text("ab*?"), text("ab"), (pattern, key) => {
      const expression = new RegExp(`^${pattern.replaceAll("*", ".*").replaceAll("?", ".")}$`);
      return new KeyPattern(pattern).matches(key) === expression.test(key);
    }),
    { numRuns: 2000 },
  );
});

test("a pattern with many stars ends on a long key", () => {
  expect(new KeyPattern(`${"*a".repeat(50)}b`).matches("a".repeat(5000))).toBe(false);
});

test("the pattern of a key is printable, and matches only that key", async () => {
  const key = fc.string({ unit: fc.constantFrom(..."\\*?x41\0\x1b\xff"), maxLength: 6 });
  await fc.assert(
    fc.property(key, key, (one, other) => {
      const pattern = new KeyPattern(patternOf(one));
      expect(patternOf(one)).toMatch(/^[ -~]*$/);
      expect([pattern.matches(one), pattern.matches(other)]).toEqual([true, one === other]);
    }),
  );
});

test.each([
  ["payments/*", false],
  ["/shop", false],
  ["/shops/*", false],
  ["/shop/", true],
  ["/shop/payments/*", true],
  ["*/payments/*", true],
  ["/s?op/a", true],
])("whether %s can match under /shop/", (pattern, expected) => {
  expect(new KeyPattern(pattern).canMatchUnder("/shop/")).toBe(expected);
});
