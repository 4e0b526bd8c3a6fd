// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { totalmem } from "node:os";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

/** The limit of the process's cgroup, or the machine's memory if that is less. */
export function systemMemoryBytes(): number {
  const constrained = process.constrainedMemory();
  return constrained > 0 ? Math.min(constrained, totalmem()) : totalmem();
}

/**
 * The process's memory that the kernel cannot reclaim, without the mapped store. Undefined where the
 * system does not report it.
 */
export function anonymousBytes(): number | undefined {
  try {
    const [, kilobytes] =
      /RssAnon:\s+(\d+)/.exec(readFileSync("/proc/self/status", "latin1")) ?? [];
    return kilobytes === undefined ? undefined : Number(kilobytes) * 1024;
  } catch {
    return undefined;
  }
}

let collect: ((options: object) => void) | undefined;

/** Collects all garbage of this thread now. `shrinks`: also gives the heap's free pages back. */
export function collectGarbage(shrinks: boolean): void {
  if (collect === undefined) {
    setFlagsFromString("--expose-gc");
    collect = runInNewContext("gc") as (options: object) => void;
  }
  collect({ type: "major", execution: "sync", flavor: shrinks ? "last-resort" : "regular" });
}
