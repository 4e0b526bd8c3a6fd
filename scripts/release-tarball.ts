// SPDX-License-Identifier: Apache-2.0

/**
 * Creates only the tarballs of a release, `release/etcdx-<version>-linux-<amd64|arm64>.tar.gz`, with the
 * checkout's version.
 *
 *     node scripts/release-tarball.ts [amd64] [arm64] [--to=<folder>]
 */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { stagePackage } from "./release/package.ts";
import { buildTarball, chooseArchitectures } from "./release/tarball.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { to: { type: "string", default: join(import.meta.dirname, "../release") } },
});
const architectures = chooseArchitectures(positionals);
const output = resolve(values.to);
const stage = mkdtempSync(join(tmpdir(), "etcdx-tarball-"));
try {
  const staged = stagePackage(stage);
  mkdirSync(output, { recursive: true });
  for (const architecture of architectures)
    console.log(buildTarball(staged, architecture, output).file);
} finally {
  rmSync(stage, { recursive: true, force: true });
}
