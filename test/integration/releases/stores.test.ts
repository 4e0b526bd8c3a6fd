// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// `stores/` has a data directory of each release, with that release's responses. See `add-store.ts`.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { utilProgram } from "../../../src/commands/util/index.ts";
import { runOwn } from "../commands/run-ctl.ts";
import { clientOf, startIn } from "../members/members.ts";
import { releasesIn, unpacked } from "./fixtures.ts";
import { contentsOf } from "./store-contents.ts";

test.each(releasesIn("stores"))("the store of %s opens whole", async (release) => {
  const dataDir = unpacked("stores", release);
  const server = await startIn(dataDir, { args: ["--log-level=info", "--scrub-interval=200ms"] });
  expect(await contentsOf(clientOf(server), release)).toEqual(
    JSON.parse(readFileSync(join(import.meta.dirname, "stores", `${release}.json`), "utf8")),
  );
  await server.logged("scrubbed the store; it is intact");
  expect(server.log).not.toMatch(/rebuil|"level":"error"/);
  await server.kill("SIGTERM");
  const { code, stdout } = await runOwn(utilProgram, ["check", "--data-dir", dataDir]);
  expect(code, stdout).toBe(0);
});
