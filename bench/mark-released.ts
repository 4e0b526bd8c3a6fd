// SPDX-License-Identifier: Apache-2.0
// A step of a release: the captions of the version in package.json no longer say "(unreleased)".

import { globSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import manifest from "../package.json" with { type: "json" };
import { markReleased } from "./version.ts";

for (const path of globSync(["../README.md", "*.md", "*.svg"], { cwd: import.meta.dirname })) {
  const file = join(import.meta.dirname, path);
  writeFileSync(file, markReleased(readFileSync(file, "utf8"), manifest.version));
}
