// SPDX-License-Identifier: Apache-2.0
// The load generator, whose source is in test/interop/go/load.

import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { LineProcess } from "../line-process.ts";

const program = join(import.meta.dirname, "../../test/interop/bin/go-load");

/** The generator's workloads are sized to take etcd about this long on two cores. */
export const ROUND_SECONDS = 1.5;

export interface Workload {
  readonly name: string;
  /** Describes one operation and its callers. */
  readonly text: string;
}

export interface RoundSize {
  /** Scales the operations of a round to about this time on etcd and two cores. */
  readonly seconds: number;
  /** Replaces the workload's number of concurrent callers. */
  readonly callers?: number;
}

/** One round of a workload, without its warm-up. */
export interface Round {
  readonly operations: number;
  readonly seconds: number;
  readonly p99Millis: number;
  readonly slowestMillis: number;
  /** Of all members together. */
  readonly cpuMicros: number;
  readonly threadMicros: Readonly<Partial<Record<keyof typeof CPU_PARTS, number>>>;
}

/** How the generator divides the CPU time of a member. etcd's own code runs in all of its threads. */
export const CPU_PARTS = {
  kernel: "kernel",
  main: "main thread",
  v8: "V8's compiler and collector threads",
  others: "other threads",
} as const;

export function requireGoLoad(): void {
  if (!existsSync(program)) throw new Error("the benchmark needs Go: run npm run interop:build");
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
