// SPDX-License-Identifier: Apache-2.0
//
// `npm test` runs the checks and the quick tests. `npm test -- SELECTION [FLAG...]` runs only the tests
// of a selection, such as `slow` or `store`, and passes the flags to Vitest.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { globSync, readFileSync } from "node:fs";
import { filtersOf, mayHaveTests, SELECTIONS } from "../test/support/harness/tags.ts";

/** A failure sets the exit code of this process, and lets the other programs finish. */
async function run(program: string, words: readonly string[], variables = {}): Promise<boolean> {
  const env = { ...process.env, ...variables };
  const [code] = await once(spawn(program, words, { env, stdio: "inherit" }), "exit");
  if (code !== 0) process.exitCode = code ?? 1;
  return code === 0;
}

const [given, ...flags] = process.argv.slice(2);
const selection = given ?? "quick";
if (!SELECTIONS.includes(selection)) {
  console.error(`'${selection}' is not one of: ${SELECTIONS.join(", ")}`);
  console.error("To run files or titles, use: npx vitest run PATH [-t TITLE]");
  process.exit(2);
}
const checks: Promise<boolean>[] = [];
if (given === undefined) {
  checks.push(run("tsc", ["-p", "."]), run("biome", ["check", "."]));
  // The tests build the program, which would rewrite the outdated files that this check reports.
  if (!(await run("npm", ["run", "--silent", "check:scripts"]))) {
    await Promise.all(checks);
    process.exit();
  }
}

const files = globSync("{src,test,bench}/**/*.test.ts", {
  exclude: ["**/node_modules", "test/stress/*/build"],
}).filter((path) => mayHaveTests(readFileSync(path, "utf8"), selection));
const filters = filtersOf(selection).map((filter) => `--tags-filter=${filter}`);
const isSampled = selection === "quick" || selection === "slow";
await run(
  process.execPath,
  ["node_modules/vitest/vitest.mjs", "run", ...files, ...filters, ...flags],
  {
    TEST_SELECTION: selection,
    ...(!isSampled && { THOROUGH: "1", CONFORMANCE_SUBJECT: "etcdx" }),
  },
);
if ((await Promise.all(checks)).includes(false))
  console.error("the checks failed: run npm run check");
