// SPDX-License-Identifier: Apache-2.0
// What members, with their child processes, have used so far.

import { readdirSync, readFileSync } from "node:fs";
import {
  exitedChildrenCpuMicros,
  processCpuMicros,
} from "../../test/support/harness/process-cpu.ts";
import { deviceWrites } from "../device-writes.ts";
import { anonymousMegabytes } from "../process-memory.ts";
import { sum } from "../statistics.ts";

/** A thread or a child process can exit while it is read. */
function orElse<T>(read: () => T, fallback: T): T {
  try {
    return read();
  } catch {
    return fallback;
  }
}

const textOf = (path: string) => orElse(() => readFileSync(path, "latin1"), "");
const fieldOf = (path: string, name: string) =>
  Number(new RegExp(`^${name}:\\s+(\\d+)`, "m").exec(textOf(path))?.[1] ?? 0);
const threadsOf = (pid: number) =>
  orElse(() => readdirSync(`/proc/${pid}/task`), []).map((id) => `/proc/${pid}/task/${id}`);

function withDescendants(pid: number): number[] {
  const children = threadsOf(pid).flatMap((path) => textOf(`${path}/children`).match(/\d+/g) ?? []);
  return [pid, ...children.map(Number).flatMap(withDescendants)];
}

export const memberMegabytes = (pid: number) => sum(withDescendants(pid).map(anonymousMegabytes));

/** The device's counters are NaN without a `directory`. */
export function usageOf(members: readonly number[], directory: string | undefined) {
  const pids = members.flatMap(withDescendants);
  const micros = (pid: number) => processCpuMicros(pid) + exitedChildrenCpuMicros(pid);
  const sleeps = (thread: string) => fieldOf(`${thread}/status`, "voluntary_ctxt_switches");
  return {
    ms: performance.now(),
    cpuMicros: sum(pids.map((pid) => orElse(() => micros(pid), 0))),
    wakeUps: sum(members.flatMap(threadsOf).map(sleeps)),
    countedBytes: sum(pids.map((pid) => fieldOf(`/proc/${pid}/io`, "write_bytes"))),
    ...deviceWrites(directory),
  };
}

export type Usage = ReturnType<typeof usageOf>;
