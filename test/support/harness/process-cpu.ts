// SPDX-License-Identifier: Apache-2.0

import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { cpus } from "node:os";

let ticksPerSecond = 0;

/** User and system time of a process with all its threads so far, in microseconds (Linux). */
export const processCpuMicros = (pid: number): number => statMicros(pid, 11);

/** The same of its descendants that have exited. */
export const exitedChildrenCpuMicros = (pid: number): number => statMicros(pid, 13);

function statMicros(pid: number, userField: number): number {
  const path = `/proc/${pid}/stat`;
  if (ticksPerSecond === 0) {
    ticksPerSecond = Number(execFileSync("getconf", ["CLK_TCK"], { encoding: "utf8" }));
  }
  const text = readFileSync(path, "latin1");
  // The program's name in parentheses may contain spaces, so count the fields after it.
  const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
  const ticks = Number(fields[userField]) + Number(fields[userField + 1]);
  if (!Number.isFinite(ticks)) throw new Error(`${path} is not understood: ${text}`);
  return (ticks * 1_000_000) / ticksPerSecond;
}

/** Returns a function that has the percentage of all CPU time of the machine that was used since. */
export function trackMachineLoad(): () => number {
  const idleMs = () => cpus().reduce((sum, { times }) => sum + times.idle, 0) / cpus().length;
  const [startMs, startIdleMs] = [performance.now(), idleMs()];
  return () => Math.round(100 * (1 - (idleMs() - startIdleMs) / (performance.now() - startMs)));
}
