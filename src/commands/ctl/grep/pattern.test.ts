// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { compilePatterns } from "./pattern.ts";

const LINE = "Grüße foo-bar a.b [x] 12";

test.each([
  [["[]x]"], "any", ["x", "]"]],
  [["\\[[^]]+"], "any", ["[x"]],
  [["o{,2}-"], "any", ["oo-"]],
  [["[[:digit:].]+"], "any", [".", "12"]],
  [["(z)\\1", "(o)\\1"], "any", ["oo"]],
  [["\\<b"], "any", ["b", "b"]],
  [["o\\-b"], "any", ["o-b"]],
  [["\\p{L}ße", "zz\\-z", "{z", "z]"], "any", ["üße"]],
  [["o[\\w-.]+", "\\ [\\[\\#]"], "any", ["oo-bar", " ["]],
  [["Gr", "bar"], "word", ["bar"]],
  [["foo", "G.*2"], "line", [LINE]],
] as const)("%j (%s) matches as in grep -E", (patterns, extent, found) => {
  const pattern = compilePatterns(patterns, { isFixed: false, ignoresCase: false, extent });
  expect(LINE.match(pattern)).toEqual(found);
});

test.each([
  ["[[:nope:]]", "no class [:nope:]"],
  [`args=[${'\\"--a\\",'.repeat(100)}`, "unterminated character class"],
  ["a".repeat(60_000), "shorten it"],
  [`${"(".repeat(20_000)}${")".repeat(20_000)}`, "shorten it"],
])("an invalid pattern is an error (%#)", (pattern, reason) => {
  const options = { isFixed: false, ignoresCase: false, extent: "any" } as const;
  expect(() => compilePatterns([pattern], options)).toThrow(reason);
});
