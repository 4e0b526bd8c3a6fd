// SPDX-License-Identifier: Apache-2.0

/** The places that state etcdx's version. `npm run build` copies it into the generated files. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const KUBEADM_TAG = /(?<=-etcdx\.)\d+\.\d+\.\d+/g;
const PACKAGE_VERSION = /(?<="name": "etcdx",\s+"version": ")[^"]+/g;

/** Each pattern matches the version alone. */
const PLACES: readonly (readonly [path: string, pattern: RegExp])[] = [
  ["package.json", PACKAGE_VERSION],
  ["package-lock.json", PACKAGE_VERSION],
  ["src/api/versions.ts", /(?<=ETCDX_VERSION = ")[^"]+/g],
  ["deploy/helm/etcdx/Chart.yaml", /(?<=^(?:version|appVersion): ).+/gm],
  ["deploy/Dockerfile", /(?<=^ARG VERSION=).+/gm],
  ["deploy/Dockerfile", KUBEADM_TAG],
  ["docs/kubeadm.md", KUBEADM_TAG],
  ["docs/running.md", /(?<=etcdx-)\d+\.\d+\.\d+/g],
];
export const VERSIONED_FILES: readonly string[] = [...new Set(PLACES.map(([path]) => path))];

export function versionOf(packageFolder: string): string {
  return String(JSON.parse(readFileSync(join(packageFolder, "package.json"), "utf8")).version);
}

/** @throws {Error} if the file does not contain the pattern, which then is out of date */
export function replaced(path: string, text: string, pattern: RegExp, value: string): string {
  if (text.search(pattern) >= 0) return text.replace(pattern, () => value);
  throw new Error(`${path} has no match for ${pattern}: correct the file or scripts/release`);
}

/**
 * Writes the version into all files of a checkout, or into none. The changelog's "Unreleased" becomes
 * the version's section, unless the version already has one.
 */
export function setVersion(root: string, version: string): void {
  if (!/^(?:0|[1-9]\d*)(?:\.(?:0|[1-9]\d*)){2}$/.test(version)) {
    throw new Error(`"${version}" is not a version: give three numbers, such as 1.2.3`);
  }
  const texts = new Map<string, string>();
  const read = (path: string): string => texts.get(path) ?? readFileSync(join(root, path), "utf8");
  for (const [path, pattern] of PLACES)
    texts.set(path, replaced(path, read(path), pattern, version));
  const changelog = read("CHANGELOG.md");
  if (!changelog.includes(`\n## ${version}\n`)) {
    texts.set("CHANGELOG.md", changelog.replace("\n## Unreleased\n", `\n## ${version}\n`));
  }
  for (const [path, text] of texts) writeFileSync(join(root, path), text);
}
