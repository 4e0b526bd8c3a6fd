// SPDX-License-Identifier: Apache-2.0

import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { Options } from "./options.ts";
import type { Comparison, Start } from "./report.ts";

/** Each further start narrows an interval: 3 give ±2.5 standard deviations, 4 ±1.6, and 8 ±0.8. */
export const STARTS = 4;

/** Measures with new servers again and again. If a later start fails, the earlier ones still count. */
export async function repeatStarts(
  name: string,
  { commands, starts: count = STARTS, signal }: Options,
  measure: (start: number) => Promise<Start>,
): Promise<Comparison> {
  const starts: Start[] = [];
  try {
    while (starts.length < count) {
      const beginMs = performance.now();
      starts.push(await measure(starts.length));
      const seconds = ((performance.now() - beginMs) / 1000).toFixed(0);
      console.error(`  ${name}: start ${starts.length} of ${count} took ${seconds} s`);
    }
  } catch (error) {
    if (starts.length === 0 || signal.aborted) throw error;
    reportFailure(`${name}, start ${starts.length + 1}`, error);
  }
  return { names: commands.map((command) => command.name), starts };
}

export function reportFailure(what: string, error: unknown): void {
  console.error(`Failed: ${what}:`, error);
  process.exitCode = 1;
}

/** Like `Promise.all`, but a failure waits for the others, so that their servers can be stopped. */
export async function allEnded<T>(work: readonly Promise<T>[]): Promise<T[]> {
  await Promise.allSettled(work);
  return Promise.all(work);
}

/** An empty directory, which `cleanup` removes. */
export function newDirectory(parentDir: string, cleanup: AsyncDisposableStack): string {
  const directory = mkdtempSync(join(parentDir, "etcdx-bench-"));
  cleanup.defer(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}
