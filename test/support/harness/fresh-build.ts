// SPDX-License-Identifier: Apache-2.0

import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, globSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

const root = join(import.meta.dirname, "../../..");
const STAMP = join(root, "node_modules/.cache/tested-build");
const INPUTS = ["src/**/*.{ts,br}", "scripts/*.ts", "package.json", "package-lock.json"];
/** Set for child processes and test workers, which must not build concurrently. */
const IS_CHECKED = "TEST_BUILD_IS_CHECKED";

/** Builds `dist`, unless it was built here from the current sources. The programs in `bin` run it. */
export function requireFreshBuild(): void {
  if (process.env[IS_CHECKED] === root) return;
  const hash = createHash("sha256");
  for (const path of globSync(INPUTS, { cwd: root }).sort()) {
    if (!path.endsWith(".test.ts")) hash.update(path).update(readFileSync(join(root, path)));
  }
  const sources = hash.digest("hex");
  // Another build since then may have been of other sources.
  const stamp = (): string =>
    `${sources} ${statSync(join(root, "dist/main.cjs"), { throwIfNoEntry: false })?.mtimeMs}`;
  if (!existsSync(STAMP) || readFileSync(STAMP, "utf8") !== stamp()) {
    execFileSync(process.execPath, ["scripts/build.ts"], { cwd: root, stdio: "inherit" });
    mkdirSync(dirname(STAMP), { recursive: true });
    writeFileSync(STAMP, stamp());
  }
  process.env[IS_CHECKED] = root;
}

/** For Vitest's `globalSetup`. */
export const setup = requireFreshBuild;
