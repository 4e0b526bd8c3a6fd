// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";

/** The limit that `ulimit -v` or `LimitAS=` has set; infinite without one, or outside Linux. */
export function addressSpaceBytesMax(): number {
  try {
    const limits = readFileSync("/proc/self/limits", "latin1");
    return Number(/^Max address space +(\d+)/m.exec(limits)?.[1] ?? Number.POSITIVE_INFINITY);
  } catch {
    return Number.POSITIVE_INFINITY;
  }
}
