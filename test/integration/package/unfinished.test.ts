// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";

const root = mkdtempSync(join(tmpdir(), "etcdx-unfinished-"));
afterAll(() => rmSync(root, { recursive: true, force: true }));
cpSync(join(import.meta.dirname, "../../../bin"), join(root, "bin"), { recursive: true });
mkdirSync(join(root, "dist"));
writeFileSync(
  join(root, "dist/main.cjs"),
  'exports.main = (_, [word]) => new Promise((resolve) => word === "finish" && resolve(0));',
);

const names = ["etcdx", "etcd", "etcdctl", "etcdutl"];

test.each([...names, ...names.map((name) => `portable/${name}.js`)])(
  "bin/%s fails if the work of a command never settles",
  (launcher) => {
    const run = (word: string) =>
      spawnSync(process.execPath, [join(root, "bin", launcher), word], { encoding: "utf8" });
    expect(run("finish")).toMatchObject({ status: 0, stderr: "" });
    const { status, stderr } = run("hang");
    expect(stderr).toContain("stopped before its work was finished");
    expect(status).toBe(1);
  },
);
