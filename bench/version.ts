// SPDX-License-Identifier: Apache-2.0
// Which etcdx a figure describes. Between two releases, package.json still has the last one's version.

export const UNRELEASED = " (unreleased)";
/** Matches a version as captions have it. Figures that predate `UNRELEASED` have "-dev". */
export const VERSION_PATTERN = /etcdx (\d+\.\d+\.\d+(?:-dev| \(unreleased\))?)/g;

/** While the changelog has unreleased changes, that is the next minor version, marked as unreleased. */
export function measuredVersion(packageVersion: string, changelog: string): string {
  if (!changelog.includes("\n## Unreleased\n")) return packageVersion;
  if (!changelog.includes(`\n## ${packageVersion}\n`)) return packageVersion + UNRELEASED;
  const [major, minor] = packageVersion.split(".");
  return `${major}.${Number(minor) + 1}.0${UNRELEASED}`;
}

/** Attributes the figures of the unreleased `version` to its release. */
export function markReleased(page: string, version: string): string {
  return page.replaceAll(` ${version}${UNRELEASED}`, ` ${version}`);
}
