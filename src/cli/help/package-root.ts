// SPDX-License-Identifier: Apache-2.0

import { existsSync, realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

/** The directory with package.json, relative to the sources or to the bundle. */
export function packageRoot(): string {
  let directory = dirname(fileURLToPath(import.meta.url));
  while (!existsSync(join(directory, "package.json"))) directory = dirname(directory);
  return directory;
}

/** The file of a page of the manual in this installation. In the release tarball, `docs` is a link. */
export function manualPath(page: string): string {
  const path = join(packageRoot(), "docs", page);
  return existsSync(path) ? realpathSync(path) : path;
}
