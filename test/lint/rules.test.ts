// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { banRules, importRules } from "./import-rules.ts";
import { checkBans, checkDirections, checkDoors, checkSharedCode } from "./rules-imports.ts";
import { checkLinks, checkNamedPages } from "./rules-links.ts";
import { checkLeftOut, checkLicence, checkMarkers, checkTags } from "./rules-text.ts";
import { formatViolations } from "./source-files.ts";
import { parse } from "./syntax.ts";

function source(path: string, text: string) {
  return parse({ path, text });
}

test("an import against the direction is found, a type-only one and a dynamic one too", () => {
  const files = [
    source("src/core/raft/a.ts", 'import type { B } from "../mvcc/index.ts";\n'),
    source("src/base/b.ts", '\nexport * from "../api/x.ts";\n'),
    source("src/client/c.ts", 'const x = import("../server/assembly/index.ts");\n'),
    source("src/core/lease/d.ts", 'type X = import("../auth/index.ts").X;\n'),
  ];
  expect(formatViolations(checkDirections(files, importRules))).toEqual([
    "src/core/raft/a.ts:1 core/raft may not import ../mvcc/index.ts",
    "src/base/b.ts:2 base may not import ../api/x.ts",
    "src/client/c.ts:1 client may not import ../server/assembly/index.ts",
    "src/core/lease/d.ts:1 core/lease may not import ../auth/index.ts",
  ]);
});

test("an import in the right direction passes, and so does a test that reaches elsewhere", () => {
  const files = [
    source("src/core/apply/a.ts", 'import { b } from "../mvcc/index.ts";\n'),
    source("src/base/b.test.ts", 'import { c } from "../api/x.ts";\n'),
    source("src/base/c.ts", 'import data from "../../data.json" with { type: "json" };\n'),
  ];
  expect(checkDirections(files, importRules)).toEqual([]);
});

test("a folder that the table does not know is found", () => {
  const files = [source("src/misc/a.ts", "export const a = 1;\n")];
  expect(checkDirections(files, importRules).length).toBe(1);
});

test("an import past an index is found", () => {
  const files = [
    source("src/core/apply/a.ts", 'import { b } from "../mvcc/store.ts";\n'),
    source("src/server/assembly/b.ts", 'import { c } from "../config/load.ts";\n'),
    source("src/core/mvcc/c.ts", 'import { d } from "./watch/event.ts";\n'),
  ];
  expect(formatViolations(checkDoors(files))).toEqual([
    "src/core/apply/a.ts:1 ../mvcc/store.ts goes past core/mvcc/index.ts",
    "src/server/assembly/b.ts:1 ../config/load.ts goes past server/config/index.ts",
  ]);
});

const banned = [
  "const now = Date.now();",
  "const at = new Date();",
  "const chance = Math.random();",
  "setTimeout(() => {}, 1);",
  "const { env } = process;",
  "async function wait() {}",
  "let later: Promise<void>;",
  'import { readFileSync } from "node:fs";',
  'import { open } from "lmdb";',
];
test.each(banned)("in an engine this is found: %s", (line) => {
  const file = source("src/core/mvcc/a.ts", `${line}\n`);
  expect(checkBans([file], banRules).length).toBeGreaterThan(0);
});

test("the same names as properties, and the same code elsewhere, are no concern of the bans", () => {
  const text = "const a = options.process; const b = { Date: 1 }; const c = Math.max(1, 2);\n";
  const files = [
    source("src/core/mvcc/a.ts", text),
    source("src/server/replica/b.ts", "const now = Date.now();\n"),
    source("src/core/backend/lmdb-store.ts", 'import { open } from "lmdb";\n'),
    source("src/core/wal/c.ts", "async function write(): Promise<void> {}\n"),
  ];
  expect(checkBans(files, banRules)).toEqual([]);
});

test("a file without its licence line is found", () => {
  const line = "// SPDX-License-Identifier: Apache-2.0";
  expect(checkLicence([{ path: "a.ts", text: "export {};\n" }]).length).toBe(1);
  expect(checkLicence([{ path: "a.ts", text: `\n${line}\n` }]).length).toBe(1);
  expect(checkLicence([{ path: "a.ts", text: `#!/usr/bin/env node\n${line}\n` }])).toEqual([]);
});

const leftovers = [
  `// ${"TO"}DO: later`,
  `// ${"FIX"}ME`,
  `// @ts-${"ignore"} because`,
  `const path = "/${"work"}/main/x";`,
];
test.each(leftovers)("this is found as a leftover: %s", (line) => {
  expect(checkMarkers([{ path: "a.ts", text: `a();\n${line}\n` }])).toMatchObject([{ line: 2 }]);
});

test("words that only contain a marker are none", () => {
  expect(checkMarkers([{ path: "a.ts", text: `const ${"TO"}DOS = "hackney";\n` }])).toEqual([]);
});

test("tests that are left out in silence are found", () => {
  const silent = "test.skipIf" + "(isRoot)('a', b);";
  expect(checkLeftOut([{ path: "a.test.ts", text: silent }])).toMatchObject([{ line: 1 }]);
  const told = `console.log("no x, left out");\n${silent}`;
  expect(checkLeftOut([{ path: "a.test.ts", text: told }])).toEqual([]);
});

test("a link that leads nowhere is found, whatever its form", () => {
  const text =
    "[a](./gone.md#x)\n[b]: gone.md\n![c](pic.png)\n`[d](code.md)`\n```\n[e](fence.md)\n```\n";
  const found = checkLinks([{ path: "docs/x.md", text }], () => false);
  expect(found.map(({ line }) => line)).toEqual([1, 2, 3]);
});

test("links to other sites, and to headings and files that are there pass", () => {
  const text =
    "# C, `d`\n[a](https://x.org/y.md) [b](#c-d) [d](mailto:a@b.c) [e](../README.md#top)\n";
  expect(checkLinks([{ path: "docs/x.md", text }], (path) => path === "README.md")).toEqual([]);
});

test("a link to a heading that is gone is found, in this document and in another one", () => {
  const documents = [
    { path: "docs/x.md", text: "[a](y.md#here)\n[b](y.md#gone)\n[c](#gone)\n" },
    { path: "docs/y.md", text: "## Here\n```sh\n# gone\n```\n" },
  ];
  expect(checkLinks(documents, () => true).map(({ line }) => line)).toEqual([2, 3]);
});

test("a page or a heading that a message names, and that is gone, is found", () => {
  const text = "docs/y.md#here\ndocs/y.md#gone\ndocs/z.md\ndocs/y.md.";
  const found = checkNamedPages(
    [{ path: "src/a.ts", text }],
    [{ path: "docs/y.md", text: "# Here" }],
  );
  expect(found.map(({ line }) => line)).toEqual([2, 3]);
});

test("a file in cli that only one command reaches is found", () => {
  const files = [
    source("src/cli/a.ts", 'import "./b.ts";\n'),
    source("src/commands/ctl/member/add.ts", 'import "../../../cli/a.ts";\n'),
    source("src/commands/ctl/member/list.ts", 'import "../../../cli/a.ts";\n'),
    source("src/commands/ctl/get.ts", 'import "../../cli/b.ts";\n'),
  ];
  expect(formatViolations(checkSharedCode(files))).toEqual([
    "src/cli/a.ts:1 is only used by commands/ctl/member: move it there",
  ]);
});

test.each([
  ["src/a.test.ts", [], true],
  ["src/a.test.ts", ["store"], false],
  ["test/integration/a.test.ts", ["slow", "store"], false],
  ["test/other/a.test.ts", [], false],
  ["test/interop/a.test.ts", [], false],
  ["test/interop/a.test.ts", ["release"], false],
  ["test/installed/a.test.ts", ["clients"], false],
  ["test/interop/a.test.ts", ["store"], true],
])("%s with the tags %j runs in one place: %s", (path, tags, isValid) => {
  const text = tags.map((tag) => `// @module-tag ${tag}\n`).join("");
  expect(checkTags([{ path, text }]).length).toBe(isValid ? 0 : 1);
});

test.each([
  ["essential", ["slow"], 0],
  ["essential", ["thorough", "slow"], 1],
  ["slow", ["thorough"], 1],
  ["store", ["thorough"], 0],
  ["store", ["slow"], 1],
])("in a file with the tag %s, a test with %j has %i violations", (tag, tags, count) => {
  const text = `// @module-tag ${tag}\ntest("a", { tags: ${JSON.stringify(tags)} }, () => {});`;
  expect(checkTags([{ path: "test/integration/a.test.ts", text }]).length).toBe(count);
});
