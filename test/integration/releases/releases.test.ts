// SPDX-License-Identifier: Apache-2.0
//
// Each directory here has scripts and programs that worked with the release of that version. They must
// keep working, and are not edited. `RELEASE=DIR` runs them against another built checkout.

import { execFile } from "node:child_process";
import { copyFileSync, mkdirSync, readdirSync, symlinkSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { promisify } from "node:util";
import { expect, test, vi } from "vitest";
import { freePort } from "../../support/harness/free-port.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { isThorough } from "../../support/harness/thorough.ts";

const HERE = import.meta.dirname;
const ROOT = process.env["RELEASE"] ?? join(HERE, "../../..");
/** A script starts over a hundred processes, one after another. */
const TIMEOUT_MS = 400_000;
vi.setConfig({ testTimeout: TIMEOUT_MS + 10_000 });

function filesOf(extension: string): string[] {
  const all = readdirSync(HERE, { recursive: true, encoding: "utf8" });
  return all.filter((path) => dirname(path) !== "." && path.endsWith(extension));
}

async function run(program: string, words: readonly string[], cwd: string): Promise<void> {
  const PATH = [join(ROOT, "bin"), dirname(process.execPath), process.env["PATH"]].join(delimiter);
  const env: NodeJS.ProcessEnv = { ...process.env, PATH };
  for (const name of ["CLIENT_1", "CLIENT_2", "CLIENT_3", "PEER_1", "PEER_2", "PEER_3"]) {
    env[name] = `http://127.0.0.1:${await freePort()}`;
  }
  await promisify(execFile)(program, words, { cwd, env, timeout: TIMEOUT_MS });
}

function runScript(file: string, argument = ""): Promise<void> {
  const scripts = [join(HERE, "common.sh"), join(HERE, file)];
  return run("bash", ["-c", '. "$1"; . "$2" "$3"', "-", ...scripts, argument], tempDir());
}

test("every release has its scripts", () => {
  expect(new Set(filesOf(".sh").map(dirname))).toEqual(
    new Set([
      "0.1.0-1",
      "0.1.0-2",
      "0.1.0-3",
      "0.2.0",
      "0.3.0",
      "0.4.0",
      "0.5.0",
      "0.6.0",
      "0.7.0",
      "0.8.0",
      "0.9.0",
    ]),
  );
});

test.each(filesOf(".mjs"))("the program %s works", async (file) => {
  const directory = tempDir();
  mkdirSync(join(directory, "node_modules"));
  symlinkSync(ROOT, join(directory, "node_modules", "etcdx"));
  copyFileSync(join(HERE, file), join(directory, "program.mjs"));
  await run(process.execPath, ["program.mjs"], directory);
});

test
  .runIf(orLeftOut(isThorough, "THOROUGH=1 runs the scripts of earlier releases"))
  .each(filesOf(".sh"))("the script %s works", (file) => runScript(file));

test.each(readdirSync(join(HERE, "observers")))("the observer in %s resumes whole", (file) =>
  runScript("stored-observer.sh", join(HERE, "observers", file)),
);

test.runIf(
  orLeftOut(
    "PREVIOUS_RELEASE" in process.env,
    "PREVIOUS_RELEASE=DIR names a built checkout of the last release",
  ),
)("the last release and this one share a data directory and a cluster", () =>
  runScript("both-releases.sh"),
);
