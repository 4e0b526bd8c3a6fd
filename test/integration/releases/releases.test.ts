// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// The promises about earlier releases that need several processes, and are therefore scripts.

import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { promisify } from "node:util";
import { expect, test, vi } from "vitest";
import { freePort } from "../../support/harness/free-port.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { releasesIn } from "./fixtures.ts";

const HERE = import.meta.dirname;
const ROOT = join(HERE, "../../..");
/** A script starts over a hundred processes, one after another. */
const TIMEOUT_MS = 400_000;
vi.setConfig({ testTimeout: TIMEOUT_MS + 10_000 });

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

test.each([
  ["stores", "0.1.0-1"],
  ["backups", "0.1.0-3"],
  ["observers", "0.8.0"],
  ["recorders", "0.10.0"],
])("%s/ has every release from %s on", (kind, first) => {
  const page = readFileSync(join(ROOT, "docs/dev/releasing.md"), "utf8");
  const released: string[] = page.match(/(?<=^\| )\d[\d.-]+(?= \| `)/gm) ?? [];
  const expected = released.includes(first) ? released.slice(released.indexOf(first)) : [first];
  expect(releasesIn(kind)).toEqual(expect.arrayContaining(expected));
});

test.each(releasesIn("observers"))("the observer of %s resumes whole", (release) =>
  runScript("stored-observer.sh", join(HERE, "observers", `${release}.tar.gz`)),
);

test.each(releasesIn("recorders"))("the killed `etcdx backup` of %s resumes whole", (release) =>
  runScript("stored-recorder.sh", join(HERE, "recorders", `${release}.tar.gz`)),
);

test.runIf(
  orLeftOut(
    "PREVIOUS_RELEASE" in process.env,
    "PREVIOUS_RELEASE=DIR names a built checkout of the last release",
  ),
)("the last release and this one share a data directory and a cluster", () =>
  runScript("both-releases.sh"),
);
