// SPDX-License-Identifier: Apache-2.0

import { spawnSync } from "node:child_process";
import { join, relative } from "node:path";
import { describe, expect, it } from "vitest";
import { findScripts, runFile } from "../../../integration/conformance/raft/run-folders.ts";
import { orLeftOut } from "../../../support/harness/left-out.ts";

const ROOT = join(import.meta.dirname, "../../../..");
const OWN = import.meta.dirname;
/** The Raft module that `test/interop/go` pins, with its scenarios; empty until Go has downloaded it. */
const REFERENCE = (
  spawnSync("go", ["list", "-m", "-f", "{{.Dir}}", "go.etcd.io/raft/v3"], {
    cwd: join(ROOT, "test/interop/go"),
    env: { ...process.env, GOPROXY: "off" },
    encoding: "utf8",
  }).stdout ?? ""
).trim();

function runAll(folder: string): void {
  const scripts = findScripts(folder);
  it("finds scripts", () => {
    expect(scripts.length).toBeGreaterThan(0);
  });
  for (const script of scripts) {
    it(`follows ${relative(folder, script)}`, () => {
      const { passed, failure } = runFile(script);
      expect(failure).toBeUndefined();
      expect(passed).toBeGreaterThan(0);
    });
  }
}

describe("the engine follows its scripted scenarios", () => {
  runAll(OWN);
});

describe("the engine follows the scripted scenarios of the reference library", () => {
  if (orLeftOut(REFERENCE !== "", "etcd's Raft scenarios need npm run interop:build"))
    runAll(REFERENCE);
  else it.skipIf(REFERENCE === "")("follows all of them", () => expect.unreachable());
});
