// SPDX-License-Identifier: Apache-2.0
// @module-tag essential

import { describe, expect, test } from "vitest";
import { banRules, importRules } from "./import-rules.ts";
import { checkBlocks } from "./rules-blocks.ts";
import {
  checkBans,
  checkBenchImports,
  checkDirections,
  checkDoors,
  checkSharedCode,
} from "./rules-imports.ts";
import { checkLinks, checkNamedPages, checkReach } from "./rules-links.ts";
import {
  checkConnections,
  checkLeftOut,
  checkLicence,
  checkMarkers,
  checkPipes,
  checkTags,
  checkWaits,
} from "./rules-text.ts";
import { checkVolumes, volumeRules } from "./rules-volumes.ts";
import { formatViolations, readSources, type Violation } from "./source-files.ts";
import { parse } from "./syntax.ts";

const files = readSources(["src", "test", "scripts", "bench"], [".ts"]).map(parse);
const documents = readSources(["."], [".md"]);

function expectNone(violations: readonly Violation[]): void {
  expect(formatViolations(violations)).toEqual([]);
}

describe("the repository", () => {
  test("has sources to check", () => {
    expect(files.length).toBeGreaterThan(100);
    expect(documents.length).toBeGreaterThan(0);
  });
  test("imports in one direction only", () => expectNone(checkDirections(files, importRules)));
  test("imports the benchmark nowhere else", () => expectNone(checkBenchImports(files)));
  test("enters folders through their index", () => expectNone(checkDoors(files)));
  test("has in cli only what several commands use", () => expectNone(checkSharedCode(files)));
  test("runs each test file in one place", () => expectNone(checkTags(files)));
  test("keeps clock, chance and I/O out of the engines", () =>
    expectNone(checkBans(files, banRules)));
  test("accesses other volumes than the data's only from child processes", () =>
    expectNone(checkVolumes(files, volumeRules)));
  test("blocks threads only through one primitive", () => expectNone(checkWaits(files)));
  test("resolves names only through our resolver", () => expectNone(checkConnections(files)));
  test("loses no error of a stream", () => expectNone(checkPipes(files)));
  test("names its licence in every source file", () => expectNone(checkLicence(files)));
  test("has no leftover markers", () => expectNone(checkMarkers([...files, ...documents])));
  test("says why it leaves tests out", () => expectNone(checkLeftOut(files)));
  test("has documents whose links lead somewhere", () => expectNone(checkLinks(documents)));
  test("names only pages and headings that the manual has", () => {
    const shipped = readSources(["src", "bin", "deploy"], [""]);
    expectNone(checkNamedPages(shipped, documents));
  });
  test("has no generated block that is empty, or has figures without a version", () =>
    expectNone(checkBlocks(documents)));
  test("has a manual whose pages are two links from its first one", () => {
    const manual = documents.filter(({ path }) => path.startsWith("docs/"));
    expectNone(checkReach(manual, "docs/README.md", 2));
  });
});
