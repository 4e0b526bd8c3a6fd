// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { checkBlocks } from "./rules-blocks.ts";
import { formatViolations } from "./source-files.ts";

const HEAD = "| row | ms |\n| --- | --: |\n";
const EMPTY = 'a.md:2 the generated block "x" is empty';
const UNVERSIONED = 'a.md:2 the generated block "x" has figures, but no version of etcdx';

test.each([
  ["<!-- x -->\n\n<!-- end of x -->", [EMPTY]],
  ["<!-- x: written by y.ts -->\n<!-- /x -->", [EMPTY]],
  [`<!-- x -->\n${HEAD}<!-- end of x -->`, [EMPTY]],
  [`<!-- x -->\netcd 3.7.5\n\n${HEAD}| get | 5 |\n<!-- end of x -->`, [UNVERSIONED]],
  [`<!-- x -->\netcdx 0.9.0\n\n${HEAD}| get | 5 |\n<!-- end of x -->`, []],
  [`<!-- x -->\n${HEAD}| get | slow |\n<!-- end of x -->`, []],
  [`<!-- x: written by y.ts -->\n${HEAD}| default | 5 |\n<!-- /x -->`, []],
])("the block %j has the violations %j", (block, violations) => {
  expect(formatViolations(checkBlocks([{ path: "a.md", text: `\n${block}` }]))).toEqual(violations);
});
