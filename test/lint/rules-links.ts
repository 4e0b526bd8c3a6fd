// SPDX-License-Identifier: Apache-2.0

import { existsSync } from "node:fs";
import { join, posix } from "node:path";
import { repositoryRoot, type SourceFile, type Violation } from "./source-files.ts";

interface Link {
  readonly target: string;
  /** Relative to the root of the repository. */
  readonly path: string;
  /** The heading that is meant. */
  readonly anchor: string | undefined;
  readonly line: number;
}

/** Finds links in documents that lead to missing files, or to missing headings of other documents. */
export function checkLinks(
  documents: readonly SourceFile[],
  exists: (path: string) => boolean = (path) => existsSync(join(repositoryRoot, path)),
): Violation[] {
  const anchors = new Map(documents.map(({ path, text }) => [path, anchorsOf(text)]));
  const leads = ({ path, anchor }: Link): boolean => {
    const known = anchors.get(path);
    if (known === undefined) return exists(path);
    return anchor === undefined || known.has(anchor);
  };
  return documents.flatMap((document) =>
    linksOf(document)
      .filter((link) => !leads(link))
      .map(({ target, line }) => {
        return { path: document.path, line, message: `links to ${target}, which is not there` };
      }),
  );
}

/** Finds the pages and headings of the manual that code or deployment files name, and that are not there. */
export function checkNamedPages(
  files: readonly SourceFile[],
  documents: readonly SourceFile[],
): Violation[] {
  const anchors = new Map(documents.map(({ path, text }) => [path, anchorsOf(text)]));
  return files.flatMap(({ path, text }) =>
    text.split("\n").flatMap((content, index) =>
      [...content.matchAll(/\b(docs\/[\w/-]+\.md)(?:#([\w-]+))?/g)]
        .filter(([, page = "", anchor]) => {
          const known = anchors.get(page);
          return known === undefined || (anchor !== undefined && !known.has(anchor));
        })
        .map(([name]) => ({ path, line: index + 1, message: `names ${name}, which is not there` })),
    ),
  );
}

/** Finds documents that cannot be reached from the first one with at most `linksMax` links. */
export function checkReach(
  documents: readonly SourceFile[],
  first: string,
  linksMax: number,
): Violation[] {
  const found = new Set([first]);
  for (let links = 0; links < linksMax; links++) {
    const known = documents.filter(({ path }) => found.has(path));
    for (const { path } of known.flatMap(linksOf)) found.add(path);
  }
  return documents
    .filter(({ path }) => !found.has(path))
    .map(({ path }) => {
      return { path, line: 1, message: `is more than ${linksMax} links away from ${first}` };
    });
}

/** The lines of a text without those of code blocks, which are empty. */
function proseOf(text: string): string[] {
  let isFenced = false;
  return text.split("\n").map((line) => {
    const isFence = line.trimStart().startsWith("```");
    if (isFence) isFenced = !isFenced;
    return isFenced || isFence ? "" : line;
  });
}

/** The anchors that GitHub gives to headings. */
function anchorsOf(text: string): ReadonlySet<string> {
  const headings = proseOf(text).flatMap((line) => /^#+ (.*)$/.exec(line)?.[1] ?? []);
  const plain = headings.map((heading) => heading.replace(/\[([^\]]*)\]\([^)]*\)/g, "$1"));
  return new Set(
    plain.map((heading) =>
      heading
        .trim()
        .toLowerCase()
        .replace(/[^\p{L}\p{N}\s_-]/gu, "")
        .replaceAll(" ", "-"),
    ),
  );
}

function linksOf({ path, text }: SourceFile): Link[] {
  return proseOf(text).flatMap((content, index) =>
    linkTargets(content).map((target) => {
      const [file = "", anchor] = target.split("#");
      const resolved = posix.normalize(posix.join(posix.dirname(path), file));
      return { target, path: file === "" ? path : resolved, anchor, line: index + 1 };
    }),
  );
}

/** The relative targets of a line's links. */
function linkTargets(line: string): string[] {
  const withoutCode = line.replace(/`[^`]*`/g, "");
  const inline = [...withoutCode.matchAll(/\]\(\s*<?([^)\s>]+)/g)].map((match) => match[1] ?? "");
  const reference = /^\s*\[[^\]]+\]:\s*(\S+)/.exec(withoutCode)?.[1];
  return [...inline, ...(reference === undefined ? [] : [reference])]
    .filter((target) => !/^([a-z][a-z0-9+.-]*:|\/)/i.test(target))
    .map(decodeURI);
}
