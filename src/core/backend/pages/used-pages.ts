// SPDX-License-Identifier: Apache-2.0

import { corruptPage } from "../corruption.ts";
import { FIRST_TREE_PAGE } from "./format.ts";
import type { Tree } from "./meta.ts";
import { type PageRun, type PageSource, TreePage } from "./tree-page.ts";

/**
 * Marks the pages of these trees, one byte for each page of the store. Reads their branches, and
 * leaves only in trees that have values on pages of their own. Throws a `CorruptionError`.
 */
export function usedPages(source: PageSource, trees: readonly Tree[]): Uint8Array {
  const used = new Uint8Array(source.pages);
  const levels: TreePage[] = [];
  const take = (first: number, count: number): void => {
    const isInside = first >= FIRST_TREE_PAGE && first + count <= source.pages;
    if (!isInside || used[first] !== 0) throw corruptPage(first, "does not belong to its tree");
    used.fill(1, first, first + count);
  };
  for (const { root, depth, hasOverflows } of trees) {
    const descend = (number: number, height: number): void => {
      take(number, 1);
      if (height === 1 && !hasOverflows) return;
      const page = levels[height] ?? new TreePage(source);
      levels[height] = page.load(number, height);
      for (let at = 0; at < page.count; at++) {
        if (!page.isLeaf) {
          descend(page.child(at), height - 1);
          continue;
        }
        const apart = page.overflow(at);
        if (apart !== undefined) take(apart.first, apart.count);
      }
    };
    if (root !== undefined) descend(root, depth);
  }
  return used;
}

/** The runs of used pages, ascending. */
export function* runsOf(used: Uint8Array): Generator<PageRun> {
  for (let first = used.indexOf(1); first >= 0;) {
    const end = used.indexOf(0, first);
    yield { first, count: (end < 0 ? used.length : end) - first };
    first = end < 0 ? -1 : used.indexOf(1, end);
  }
}
