// SPDX-License-Identifier: Apache-2.0
//
// The tags that decide where a test runs. A file names its tag in a comment below its licence, in the
// form of Vitest's module tags. A test without a tag runs in `npm test`. A single test can have the
// option `tags`: `slow` takes it out of `npm test`, and `thorough` takes it from its group into the gate.

/** The groups of `.ci/run` that have test files. They run what the gate leaves out. */
export const GROUPS: readonly string[] = [
  "store",
  "consensus",
  "chaos",
  "recovery",
  "kubernetes",
  "clients",
  "operations",
  "monitoring",
  "release",
];

export const TAGS = [
  { name: "essential", description: "It stays in npm test, although it takes seconds." },
  { name: "slow", description: "The gate runs it, with a sample of its cases." },
  { name: "thorough", description: "The gate runs it, with all of its cases." },
  ...GROUPS.map((name) => ({ name, description: `.ci/run ${name} runs it.` })),
];

/** What `npm test -- NAME` accepts. Each test belongs to exactly one of these. */
export const SELECTIONS: readonly string[] = ["quick", "slow", "thorough", ...GROUPS];

/** Vitest's filters for a selection. Each is a tag or a negated tag, and a test must pass them all. */
export function filtersOf(selection: string): string[] {
  if (selection === "quick") return SELECTIONS.slice(1).map((tag) => `!${tag}`);
  return GROUPS.includes(selection) ? [selection, "!thorough"] : [selection];
}

export function passes(tags: readonly string[], filters: readonly string[]): boolean {
  return filters.every((filter) =>
    filter.startsWith("!") ? !tags.includes(filter.slice(1)) : tags.includes(filter),
  );
}

export function moduleTagsOf(source: string): string[] {
  return [...source.matchAll(/^\/\/ @module-tag (\S+)$/gm)].map(([, tag = ""]) => tag);
}

/** The tags in the options of single tests, also behind a condition. */
export function testTagsOf(source: string): string[] {
  const lists = [...source.matchAll(/\btags: [^;{}]*?\[("[^\]]+)\]/g)];
  const tags = lists.flatMap(([, list = ""]) => list.match(/\w+/g) ?? []);
  return tags.filter((tag) => SELECTIONS.includes(tag));
}

/** Whether a test file can have tests of a selection. Vitest would import every file to find out. */
export function mayHaveTests(source: string, selection: string): boolean {
  const isOfModule = passes(moduleTagsOf(source), filtersOf(selection));
  return isOfModule || testTagsOf(source).includes(selection);
}
