// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// What other platforms need, as far as it shows here. `npm run platforms` runs on emulators.

import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { expect, test } from "vitest";
import { binariesIn, checkLibraryVersions } from "../../../scripts/library-versions.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const root = join(import.meta.dirname, "../../..");
const read = (path: string): string => readFileSync(join(root, path), "utf8");
const commands: Readonly<Record<string, string>> = JSON.parse(read("package.json")).bin;

test("the manual states a glibc that LMDB runs on, and an older one fails the build", () => {
  const binaries = binariesIn(join(root, "node_modules/@lmdb"));
  checkLibraryVersions(binaries);
  const older = "glibc 2.9, GLIBCXX_3.4.99";
  expect(() => checkLibraryVersions(binaries, older)).toThrow(
    /needs GLIBC_2\.\d\d, .* states 2\.9/,
  );
});

test("the image runs as root by default, which kubeadm's data directory needs", () => {
  expect(stageOf("base")).not.toMatch(/^USER/m);
  expect(read("deploy/Dockerfile")).toMatch(/\nFROM base AS root\n$/);
});

test("the target nonroot has the numeric user of 0.1.0, which runAsNonRoot needs", () => {
  expect(stageOf("nonroot")).toMatch(/^base AS nonroot\nUSER 2379\n/);
});

function stageOf(name: string): string | undefined {
  const stages = read("deploy/Dockerfile").split(/^FROM /m);
  return stages.find((stage) => stage.includes(` AS ${name}\n`));
}

test("npm's commands need no shell, and give a server its name and the malloc setting", async () => {
  for (const path of Object.values(commands))
    expect(read(path)).toMatch(/^#!\/usr\/bin\/env node\n/);
  const words = ["env", "-u", "MALLOC_MMAP_THRESHOLD_", join(root, commands["etcd"] ?? "")];
  const server = await ServerProcess.start({ ...etcdxCommand(), words }, {});
  try {
    expect(readFileSync(`/proc/${server.pid}/environ`, "utf8")).toContain(
      "MALLOC_MMAP_THRESHOLD_=",
    );
    expect(readFileSync(`/proc/${server.pid}/comm`, "utf8")).toBe("etcd\n");
    expect(readFileSync(`/proc/${server.pid}/cmdline`, "utf8")).toMatch(/^etcd\0.*\0--data-dir/);
  } finally {
    await server.dispose();
  }
});

test("on Windows the server says that it needs WSL", () => {
  const cwd = tempDir();
  const pretend = join(cwd, "windows.cjs");
  writeFileSync(pretend, 'Object.defineProperty(process, "platform", { value: "win32" });');
  // There, npm installs the native modules for Windows. This machine's builds stand in for them.
  const native = ["lmdb", "@node-rs/bcrypt"].map((name) =>
    createRequire(import.meta.url).resolve(name),
  );
  const words = [
    ...[...native, pretend].map((path) => `--require=${path}`),
    ...etcdxCommand().words.slice(1),
  ];
  const { status, stderr } = spawnSync(process.execPath, words, { cwd, encoding: "utf8" });
  expect({ status, stderr }).toEqual({ status: 1, stderr: expect.stringContaining("WSL 2") });
});
