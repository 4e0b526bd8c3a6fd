// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { execFileSync } from "node:child_process";
import { chmodSync, mkdirSync, readdirSync, statSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { tempDir } from "../../support/harness/temp-dir.ts";

const launcher = join(import.meta.dirname, "../../../bin/launch.js");

function start(env: Readonly<Record<string, string>>): void {
  expect(execFileSync(process.execPath, [launcher, "version"], { env, encoding: "utf8" })).toMatch(
    /^etcdx\//,
  );
}

test("compiled code is kept in the user's own folders, and not where others may write", () => {
  const home = tempDir();
  const temporary = tempDir();
  start({ HOME: home, TMPDIR: temporary });
  expect(statSync(join(home, ".cache/etcdx")).mode & 0o777).toBe(0o700);
  expect(readdirSync(join(home, ".cache/etcdx"))).toHaveLength(1);
  expect(readdirSync(temporary)).toEqual([]);

  const folder = join(temporary, `etcdx-cache-${process.getuid?.()}`);
  mkdirSync(folder);
  chmodSync(folder, 0o777);
  start({ TMPDIR: temporary });
  expect(readdirSync(folder)).toEqual([]);
  chmodSync(folder, 0o700);
  start({ TMPDIR: temporary });
  expect(readdirSync(folder)).toHaveLength(1);
});

test("a program starts although no folder for the cache can be examined", () => {
  const loop = join(tempDir(), "loop");
  symlinkSync(loop, loop);
  start({ HOME: loop, XDG_CACHE_HOME: loop, TMPDIR: loop });
});
