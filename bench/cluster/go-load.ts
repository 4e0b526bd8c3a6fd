// SPDX-License-Identifier: Apache-2.0
// The load generator, whose source is in test/interop/go/load.

import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { LineProcess } from "../line-process.ts";

const program = join(import.meta.dirname, "../../test/interop/bin/go-load");

export interface Workload {
  readonly name: string;
  /** Describes one operation and its callers. */
  readonly text: string;
  readonly callers: number;
}

export interface Order {
  readonly name: string;
  readonly operations: number;
  /** Replaces the workload's number of concurrent callers. */
  readonly callers?: number;
  /** The round does not wait for the members' background work. */
  readonly isWarmUp?: boolean;
}

/** One round of a workload. */
export interface Round {
  readonly operations: number;
  readonly seconds: number;
  readonly p99Millis: number;
  readonly maxMillis: number;
  /** Of all members together, with the work that the operations have left in the background. */
  readonly cpuMicros: number;
  /** Of the member whose main thread has used most. */
  readonly mainThreadMicros: number;
  /** Why this machine cannot run the workload. */
  readonly skipped?: string;
}

export function requireGoLoad(): void {
  if (!existsSync(program)) throw new Error("the benchmark needs Go: run npm run interop:build");
  if (listWorkloads()[0]?.callers === undefined) {
    throw new Error("the load generator is outdated: run npm run interop:build");
  }
}

export function listWorkloads(): readonly Workload[] {
  return JSON.parse(execFileSync(program, ["-list"], { encoding: "utf8" })) as Workload[];
}

/** Starts a generator, and waits until it is ready. `cleanup` stops it. */
export async function startGoLoad(
  flags: readonly string[],
  cleanup: AsyncDisposableStack,
): Promise<LineProcess> {
  const load = new LineProcess("the load generator", [program, ...flags]);
  cleanup.defer(() => load.kill());
  await load.read();
  return load;
}
