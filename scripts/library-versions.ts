// SPDX-License-Identifier: Apache-2.0

import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";

const MANUAL = join(import.meta.dirname, "../docs/running.md");
/** The prefix of each library's symbol versions, and how the manual states the minimum. */
const LIBRARIES = { GLIBC_: /glibc\s(2\.\d+)/, GLIBCXX_: /GLIBCXX_(3\.[\d.]*\d)/ };

function compareVersions(one: string, other: string): number {
  return one.localeCompare(other, "en", { numeric: true });
}

/** Node and the native modules below a directory, except those for musl. */
export function binariesIn(directory: string): string[] {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && /^node$|\.node$/.test(entry.name))
    .map(({ parentPath, name }) => join(parentPath, name))
    .filter((path) => !path.slice(directory.length).includes("musl"));
}

/** @throws {Error} if a binary needs a later glibc or libstdc++ than the manual states */
export function checkLibraryVersions(
  binaries: readonly string[],
  manual: string = readFileSync(MANUAL, "utf8"),
): void {
  if (binaries.length === 0) throw new Error("there are no binaries to check");
  for (const path of binaries) {
    const text = readFileSync(path, "latin1");
    for (const [prefix, statement] of Object.entries(LIBRARIES)) {
      const stated = statement.exec(manual)?.[1] ?? "0";
      // The versions that an ELF file needs are strings in its dynamic string table.
      const needed = text.match(new RegExp(`(?<=\\0${prefix})\\d[\\d.]*(?=\\0)`, "g")) ?? [];
      const latest = needed.sort(compareVersions).at(-1) ?? "0";
      if (compareVersions(latest, stated) <= 0) continue;
      throw new Error(
        `${basename(path)} needs ${prefix}${latest}, but docs/running.md states ${stated}: ` +
          `correct the manual, or use another build of ${path}`,
      );
    }
  }
}
