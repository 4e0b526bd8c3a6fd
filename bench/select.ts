// SPDX-License-Identifier: Apache-2.0

import { matchesGlob } from "node:path";

/** The names that match one of the comma-separated patterns, in their own order; all by default. */
export function selectNames(names: readonly string[], patterns = "*"): readonly string[] {
  const matches = patterns.split(",").flatMap((pattern) => {
    const found = names.filter((name) => matchesGlob(name, pattern.trim()));
    if (found.length > 0) return found;
    throw new Error(`no row matches ${JSON.stringify(pattern)}; there are ${names.join(", ")}`);
  });
  return names.filter((name) => matches.includes(name));
}
