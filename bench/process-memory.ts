// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";

/** Memory that the kernel cannot reclaim; 0 for a process that has exited. */
export function anonymousMegabytes(pid: number): number {
  try {
    const text = readFileSync(`/proc/${pid}/status`, "latin1");
    return Number(/^RssAnon:\s+(\d+) kB$/m.exec(text)?.[1] ?? 0) / 1024;
  } catch {
    return 0;
  }
}
