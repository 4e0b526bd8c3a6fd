// SPDX-License-Identifier: Apache-2.0
//
// The arm64 release tarball under qemu-user. Emulation does not show arm64's weaker memory ordering.

import assert from "node:assert/strict";
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePort } from "../support/harness/free-port.ts";
import { expectRun, native, root, startMember } from "./programs.ts";

/**
 * Writes a script that runs the tarball's Node in the emulator. It is also Node's `execPath`, since
 * the kernel cannot start a member's child processes from a program of another architecture.
 */
function emulatedNode(cwd: string, qemu: readonly string[]): string {
  const [script, preload] = [join(cwd, "node.sh"), join(cwd, "exec-path.cjs")];
  writeFileSync(preload, `process.execPath = ${JSON.stringify(script)};\n`);
  const command = `${qemu.join(" ")} "${join(cwd, "lib/node")}" --require "${preload}"`;
  writeFileSync(script, `#!/bin/sh\nexec ${command} "$@"\n`, { mode: 0o755 });
  return script;
}

export async function checkArm64(cwd: string): Promise<void> {
  const qemu = ["qemu-aarch64", "-cpu", "cortex-a72", "-L", "/usr/aarch64-linux-gnu"];
  expectRun(cwd, [...qemu, "-version"]);
  expectRun(cwd, [
    process.execPath,
    join(root, "scripts/release-tarball.ts"),
    "arm64",
    `--to=${cwd}`,
  ]);
  const tarball = readdirSync(cwd).find((name) => name.endsWith(".tar.gz")) ?? "";
  expectRun(cwd, ["tar", "-xzf", tarball, "--strip-components=1"]);
  const arm = [emulatedNode(cwd, qemu), join(cwd, "lib/etcdx/bin/etcdx")];
  expectRun(cwd, [...arm, "server", "--version"], { prints: /linux\/arm64/ });
  expectRun(cwd, [...arm, "init", `n1=127.0.0.1:${await freePort()}`, "--dir=c"]);

  const config = join(cwd, "c/n1/etcdx.yml");
  const flags = [
    "--client-config=c/admin/client.json",
    "--dial-timeout=1m",
    "--command-timeout=2m",
  ];
  const ctl = (etcdx: readonly string[], line: string, prints = /^/): string =>
    expectRun(cwd, [...etcdx, "ctl", ...flags, ...line.split(" ")], { prints });
  let hash: string;
  {
    await using _member = await startMember(arm, config);
    ctl(arm, "put greeting hello", /^OK$/m);
    // bcrypt is a native module too.
    ctl(native, "user add root:secret");
    ctl(native, "auth enable");
    ctl(native, `--user=root:secret put large ${"x".repeat(100_000)}`, /^OK$/m);
    ctl(native, "defrag");
    ctl(native, "snapshot save backup.db");
    hash = ctl(native, "endpoint hashkv");
  }
  // After SIGKILL, both architectures open the directory.
  for (const etcdx of [arm, native]) {
    await using _member = await startMember(etcdx, config);
    ctl(native, "--user=root:secret get greeting", /^hello$/m);
    assert.equal(ctl(native, "endpoint hashkv"), hash);
  }
  expectRun(cwd, [...arm, "util", "snapshot", "restore", "backup.db", "--data-dir=restored"]);
  expectRun(cwd, [...native, "util", "check", "--data-dir=restored"]);
}
