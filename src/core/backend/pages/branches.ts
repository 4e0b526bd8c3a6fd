// SPDX-License-Identifier: Apache-2.0
//
// Checks a store's pages without reading all of them: LMDB maps the file, and an invalid page
// number in it kills the process without a message. Startup waits for this check, so it reads a
// limited number of pages.

import { IS_LITTLE_ENDIAN } from "../../../base/byte-order.ts";
import { corruptPage } from "../corruption.ts";
import type { TreeShape } from "./meta.ts";
import { type PageSource, TreePage } from "./tree-page.ts";

/** Maximum number of pages checked; a million keys have twice as many branches. */
export const BRANCH_PAGES_MAX = 512;

interface Level {
  readonly pages: readonly number[];
  /** 1 for pages with rows. */
  readonly height: number;
}

/**
 * Checks the root of each tree and the branches below it, level by level: each must be a page as
 * LMDB writes it, of the right kind, and lead to pages within the file. If a level has more pages
 * than `pagesMax` still allows, pages at equal distances are checked. Rows are not checked, except
 * in trees without branches. Throws a `CorruptionError`.
 */
export function checkBranches(
  source: PageSource,
  trees: readonly TreeShape[],
  pagesMax = BRANCH_PAGES_MAX,
): void {
  if (source.isLittle !== IS_LITTLE_ENDIAN) {
    throw corruptPage(0, "was written by a machine with a different byte order");
  }
  const page = new TreePage(source);
  let left = pagesMax;
  let levels = trees.flatMap(({ root, depth }): Level[] =>
    root === undefined ? [] : [{ pages: [root], height: depth }],
  );
  while (levels.length > 0 && left > 0) {
    const below: Level[] = [];
    const distance = Math.ceil(levels.reduce((sum, { pages }) => sum + pages.length, 0) / left);
    for (const { pages, height } of levels) {
      const children: number[] = [];
      for (let at = pages.length - 1; at >= 0 && left > 0; at -= distance) {
        left--;
        page.load(pages[at] as number, height);
        if (height <= 2) continue;
        for (let node = 0; node < page.count; node++) children.push(page.child(node));
      }
      if (children.length > 0) below.push({ pages: children, height: height - 1 });
    }
    levels = below;
  }
}
