// SPDX-License-Identifier: Apache-2.0

import { statfsSync, statSync } from "node:fs";
import type { Space } from "../base/space.ts";

/** Bytes in use on the disk of a path, and how many it has for us. */
export function diskSpace(path: string): Space {
  const { blocks, bfree, bavail, bsize } = statfsSync(path);
  // As df reckons: what only root may use is neither free nor in use.
  const used = blocks - bfree;
  return { usedBytes: used * bsize, limitBytes: (used + bavail) * bsize };
}

/** Whether writing below one path takes space from the other. */
export function isSameVolume(one: string, other: string): boolean {
  if (statSync(one).dev === statSync(other).dev) return true;
  // Subvolumes and overlays have devices of their own, but report the same size.
  const [a, b] = [statfsSync(one), statfsSync(other)];
  return a.type === b.type && a.blocks === b.blocks && a.bfree === b.bfree;
}
