// SPDX-License-Identifier: Apache-2.0

/**
 * Runs etcdx on emulators, from Debian on x86-64. It packs the package, which rebuilds `dist`.
 *
 *     apt-get install --no-install-recommends wine wine64 \
 *       qemu-user libc6-arm64-cross libstdc++6-arm64-cross libatomic1-arm64-cross
 *     npm run platforms [-- arm64 | windows]
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { checkArm64 } from "./arm64.ts";
import { checkWindows } from "./windows.ts";

const platforms = new Map([
  ["arm64", checkArm64],
  ["windows", checkWindows],
]);

const wanted = process.argv.slice(2);
for (const name of wanted.length === 0 ? platforms.keys() : wanted) {
  const check = platforms.get(name);
  if (check === undefined) throw new Error(`choose from ${[...platforms.keys()].join(", ")}`);
  const directory = mkdtempSync(join(tmpdir(), `etcdx-${name}-`));
  try {
    await check(directory);
    console.log(`${name}: passed`);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
