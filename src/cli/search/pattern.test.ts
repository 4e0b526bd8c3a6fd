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
  [["Gr", "bar"], "word", ["bar"]],
  [["foo", "G.*2"], "line", [LINE]],
] as const)("%j (%s) matches as in grep -E", (patterns, extent, found) => {
  const pattern = compilePatterns(patterns, { isFixed: false, ignoresCase: false, extent });
  expect(LINE.match(pattern)).toEqual(found);
});
