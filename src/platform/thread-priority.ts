// SPDX-License-Identifier: Apache-2.0

import { getPriority, setPriority } from "node:os";
import { blockFor } from "../base/wait-while.ts";

/** Such a thread gets about a third of a busy processor. */
const BACKGROUND = 3;

/**
 * Lowers the calling thread's priority, if threads have their own: on Linux. On other systems it
 * would affect the whole process, and is skipped.
 */
export function yieldToOtherThreads(): void {
  if (process.platform !== "linux") return;
  try {
    if (getPriority() < BACKGROUND) setPriority(BACKGROUND);
  } catch {
    // A system that forbids it behaves like one without priorities.
  }
}

const REST_MS = 0.05;

/**
 * Pauses briefly, so that waiting threads get the processor. A priority only affects shares of
 * milliseconds: a running thread may keep even a more important one waiting for a tick of the
 * scheduler's clock. Not for the main thread.
 */
export function letOthersIn(): void {
  blockFor(REST_MS);
}
