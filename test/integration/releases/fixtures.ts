// SPDX-License-Identifier: Apache-2.0

import { execFileSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { tempDir } from "../../support/harness/temp-dir.ts";

const ENDING = ".tar.gz";

/** The releases that have a file in this directory. */
export function releasesIn(kind: string): string[] {
  const names = readdirSync(join(import.meta.dirname, kind));
  return names.flatMap((name) => (name.endsWith(ENDING) ? name.slice(0, -ENDING.length) : []));
}

/** A new directory with the files of a release. */
export function unpacked(kind: string, release: string): string {
  const directory = tempDir();
  const file = join(import.meta.dirname, kind, release + ENDING);
  execFileSync("tar", ["-xzf", file, "--no-same-owner", "-C", directory]);
  return directory;
}
