// SPDX-License-Identifier: Apache-2.0
//
// What Linux reports about processes.

import { readdirSync, readFileSync } from "node:fs";

/** Parents come before their children. Empty where the system does not report them. */
export function descendantsOf(pid: string): string[] {
  return tasksOf(pid)
    .flatMap((thread) => textOf(`/proc/${pid}/task/${thread}/children`).match(/\d+/g) ?? [])
    .flatMap((child) => [child, ...descendantsOf(child)]);
}

function tasksOf(pid: string): string[] {
  try {
    return readdirSync(`/proc/${pid}/task`);
  } catch {
    return [];
  }
}

/** Empty if the process has exited, or the system has no such file. */
export function textOf(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}
