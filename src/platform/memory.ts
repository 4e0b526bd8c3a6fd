// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { totalmem } from "node:os";
import { getHeapStatistics, setFlagsFromString } from "node:v8";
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

/** Limits half of the young generation of each thread that starts from now on. */
export function limitNurseries(mebibytes: number): void {
  setFlagsFromString(`--max-semi-space-size=${mebibytes}`);
}

/**
 * How far a heap may grow beyond its live data. By default that is little more than the nursery, and a
 * server under load collects all of its heap about once a second.
 */
export function setHeapGrowth(percent: number): void {
  setFlagsFromString(`--heap-growing-percent=${percent}`);
}

let collect: ((options: object) => void) | undefined;

/** A larger heap is left to V8, which collects in steps: one pause could cause an election. */
const COLLECTED_HEAP_BYTES_MAX = 128 * 1024 * 1024;

/**
 * Collects all garbage of this thread now; false if that would take too long. `shrinks`: also gives
 * the heap's free pages back, which takes several passes.
 */
export function collectGarbage(shrinks: boolean): boolean {
  const bytesMax = shrinks ? COLLECTED_HEAP_BYTES_MAX / 2 : COLLECTED_HEAP_BYTES_MAX;
  if (getHeapStatistics().used_heap_size > bytesMax) return false;
  if (collect === undefined) {
    setFlagsFromString("--expose-gc");
    collect = runInNewContext("gc") as (options: object) => void;
  }
  collect({ type: "major", execution: "sync", flavor: shrinks ? "last-resort" : "regular" });
  return true;
}
