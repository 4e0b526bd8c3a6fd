// SPDX-License-Identifier: Apache-2.0

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { checkLinks } from "../lint/rules-links.ts";

/** The relative links in the Markdown files among `paths` whose target is not among `paths`. */
export function deadLinks(folder: string, paths: readonly string[]): string[] {
  const documents = paths
    .filter((path) => path.endsWith(".md"))
    .map((path) => ({ path, text: readFileSync(join(folder, path), "utf8") }));
  const known = new Set([...paths, ...paths.map((path) => posix.dirname(path))]);
  const violations = checkLinks(documents, (path) => known.has(path.replace(/\/$/, "")));
  return violations.map(({ path, line, message }) => `${path}:${line} ${message}`);
}

/** The paths in an unpacked package or tarball, without the tarball's programs. */
export function shippedPaths(folder: string): string[] {
  if (!existsSync(join(folder, "docs/README.md"))) throw new Error(`${folder} has no manual`);
  return readdirSync(folder, { recursive: true, encoding: "utf8" }).filter(
    (path) => !path.startsWith("lib/"),
  );
}
