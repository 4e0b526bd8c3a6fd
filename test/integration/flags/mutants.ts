// SPDX-License-Identifier: Apache-2.0
//
// npm run stress -- flag-mutants                       every flag
// npm run stress -- flag-mutants pre-vote max-wals  these
//
// Ignores one flag at a time, in a copy of this checkout, and runs the test that should detect it.
// Exits with 1 if one did not.

import { execFileSync, spawnSync } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { proofs } from "./proofs.ts";

const root = join(import.meta.dirname, "../../..");
const linked = ["node_modules", "test/interop/bin"];
/** The file that looks up all flags, environment variables and keys of the configuration file. */
const settings = "src/server/config/settings.ts";
const before = "    const given = this.#values.get(name);\n";
const after = "    const given = name === ignoredFlag ? undefined : this.#values.get(name);\n";
/** Names the ignored flag. A variable would not reach servers that tests start without an environment. */
const flagFile = (copy: string): string => join(copy, "ignored-flag");

function makeCopy(): string {
  const copy = mkdtempSync(join(tmpdir(), "etcdx-ignored-"));
  // Everything that Git does not ignore, so that no list here can miss a file that the build needs.
  const listed = ["ls-files", "-z", "--cached", "--others", "--exclude-standard"];
  const names = execFileSync("git", listed, { cwd: root, encoding: "utf8" }).split("\0");
  for (const name of names.filter((each) => each !== "" && existsSync(join(root, each)))) {
    if (!linked.includes(name)) cpSync(join(root, name), join(copy, name));
  }
  for (const name of linked) symlinkSync(join(root, name), join(copy, name));
  const text = readFileSync(join(copy, settings), "utf8");
  if (!text.includes(before))
    throw new Error(`${settings} has changed: see ${import.meta.filename}`);
  const head = `import { readFileSync } from "node:fs";
const ignoredFlag = readFileSync(${JSON.stringify(flagFile(copy))}, "utf8");\n`;
  writeFileSync(flagFile(copy), "");
  writeFileSync(join(copy, settings), head + text.replace(before, after));
  return copy;
}

/** Whether a test has run and passed. */
function passes(copy: string, words: readonly string[], ignored: string): boolean {
  writeFileSync(flagFile(copy), ignored);
  const mode = { THOROUGH: "1", CONFORMANCE_SUBJECT: "etcdx" };
  // The copy is built already, and shares the record of the last build with the checkout.
  const env = { ...process.env, NO_COLOR: "1", TEST_BUILD_IS_CHECKED: copy, ...mode };
  const options = { cwd: copy, env };
  const { status, stdout } = spawnSync(process.execPath, words, options);
  return status === 0 && / Tests .*\d passed/.test(String(stdout));
}

function main(): void {
  const wanted = process.argv.slice(2);
  const names = wanted.length === 0 ? Object.keys(proofs) : wanted;
  const copy = makeCopy();
  const good = new Map<string, boolean>();
  let unnoticed = 0;
  try {
    execFileSync(process.execPath, ["scripts/build.ts"], { cwd: copy, stdio: "inherit" });
    for (const name of names) {
      const [file, title] = proofs[name] ?? [];
      if (file === undefined || title === undefined) throw new Error(`--${name} has no test`);
      const pattern = title.replace(/[^\w\s]/g, "\\$&");
      const words = ["node_modules/vitest/vitest.mjs", "run", file, "-t", pattern];
      words.push("--testTimeout=40000");
      // A test that never passes would seem to detect everything.
      const key = words.join(" ");
      if (!good.has(key)) good.set(key, passes(copy, words, ""));
      const isGood = good.get(key) === true;
      const isNoticed = isGood && !passes(copy, words, name);
      if (!isNoticed) unnoticed++;
      const outcome = isGood ? "not noticed" : "the test does not pass by itself";
      console.log(`--${name}: ${isNoticed ? "noticed" : outcome}`);
    }
  } finally {
    rmSync(copy, { recursive: true, force: true });
  }
  console.log(`${names.length - unnoticed} noticed, ${unnoticed} not noticed`);
  if (unnoticed > 0) process.exitCode = 1;
}

main();
