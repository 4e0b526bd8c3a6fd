// SPDX-License-Identifier: Apache-2.0
//
// `npm test` runs the checks and the quick tests. `npm test -- SELECTION [FLAG...]` runs only the tests
// of a selection, such as `slow` or `store`, and passes the flags to Vitest.

import { spawnSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { filtersOf, mayHaveTests, SELECTIONS } from "../test/support/harness/tags.ts";

function run(program: string, words: readonly string[], variables = {}): void {
  const env = { ...process.env, ...variables };
  const { status, error } = spawnSync(program, words, { env, stdio: "inherit" });
  if (error !== undefined) throw error;
  if (status !== 0) process.exit(status ?? 1);
}

const [given, ...flags] = process.argv.slice(2);
const selection = given ?? "quick";
if (!SELECTIONS.includes(selection)) {
  console.error(`'${selection}' is not one of: ${SELECTIONS.join(", ")}`);
  console.error("To run files or titles, use: npx vitest run PATH [-t TITLE]");
  process.exit(2);
}
if (given === undefined) run("npm", ["run", "--silent", "check"]);

const files = globSync("{src,test,bench}/**/*.test.ts", {
  exclude: ["**/node_modules", "test/stress/*/build"],
}).filter((path) => mayHaveTests(readFileSync(path, "utf8"), selection));
const filters = filtersOf(selection).map((filter) => `--tags-filter=${filter}`);
const isSampled = selection === "quick" || selection === "slow";
run(process.execPath, ["node_modules/vitest/vitest.mjs", "run", ...files, ...filters, ...flags], {
  TEST_SELECTION: selection,
  ...(!isSampled && { THOROUGH: "1", CONFORMANCE_SUBJECT: "etcdx" }),
});
