// SPDX-License-Identifier: Apache-2.0
//
// `npm run test:changed [-- COMMIT]` runs the checks and the unit tests that the changes since a commit
// can affect; by default, those that are not committed.

import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, globSync } from "node:fs";
import { dirname } from "node:path";

const gitPaths = (command: string, ...words: string[]): string[] =>
  execFileSync("git", [command, "-z", ...words], { encoding: "utf8" })
    .split("\0")
    .filter(Boolean);

async function run(program: string, ...words: string[]): Promise<void> {
  const [code] = await once(spawn(program, words, { stdio: "inherit" }), "exit");
  if (code !== 0) failed.push(`${program} ${words[0]}`);
}

const [since = "HEAD"] = process.argv.slice(2);
const changed = [
  ...gitPaths("diff", "--name-only", since, "--"),
  ...gitPaths("ls-files", "--others", "--exclude-standard"),
];
const failed: string[] = [];

async function check(): Promise<void> {
  const files = changed.includes("biome.json") ? ["."] : changed.filter(existsSync);
  await run("biome", "check", "--no-errors-on-unmatched", "--files-ignore-unknown=true", ...files);
  await run("tsc", "--incremental", "--tsBuildInfoFile", "node_modules/.cache/tsbuildinfo");
  await run("npm", "run", "--silent", "check:scripts");
}

function test(): Promise<void> {
  // Vitest follows imports, which lead neither to threads nor to fixtures. So a file's folder runs too.
  const folders = new Set(changed.map((path) => dirname(path).replace(/\/testing\b.*/, "")));
  const beside = [...folders].flatMap((folder) => globSync(`${folder}/*.test.ts`));
  const files = [...changed, ...beside, "test/lint/repository.test.ts"];
  return run("vitest", "related", "--run", "--project=lint", "--project=unit", ...files);
}

if (changed.length === 0)
  console.log(`nothing has changed since ${since}; try: npm run test:changed -- main`);
else await Promise.all([check(), test()]);
if (failed.length > 0) {
  console.error(`failed: ${failed.join(", ")}`);
  process.exitCode = 1;
}
