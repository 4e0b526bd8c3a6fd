// SPDX-License-Identifier: Apache-2.0
//
// `stores/` has a data directory of each release, with that release's responses. See `add-store.ts`.

import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { utilProgram } from "../../../src/commands/util/index.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { clientOf, startIn } from "../e2e/members.ts";
import { runOwn } from "../golden/run-ctl.ts";
import { contentsOf } from "./store-contents.ts";

const HERE = import.meta.dirname;
const releases = readdirSync(HERE).filter((name) => /^\d+\.\d+\.\d+/.test(name));

test.each(releases)("the store of %s opens whole", async (release) => {
  const dataDir = tempDir();
  const stored = join(HERE, "stores", release);
  execFileSync("tar", ["-xzf", `${stored}.tar.gz`, "--no-same-owner", "-C", dataDir]);
  const server = await startIn(dataDir, { args: ["--log-level=info", "--scrub-interval=200ms"] });
  expect(await contentsOf(clientOf(server), release)).toEqual(
    JSON.parse(readFileSync(`${stored}.json`, "utf8")),
  );
  await server.logged("scrubbed the store; it is intact");
  expect(server.log).not.toMatch(/rebuil|"level":"error"/);
  await server.kill("SIGTERM");
  const { code, stdout } = await runOwn(utilProgram, ["check", "--data-dir", dataDir]);
  expect(code, stdout).toBe(0);
});
