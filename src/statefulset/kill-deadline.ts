// SPDX-License-Identifier: Apache-2.0
//
// The kubelet kills a container only at the end of the pod's grace period, which is very long so that
// the preStop hook can wait, and which cannot be shortened once the pod is terminating. So the hook
// sets the deadline for a server that hangs. That needs `shareProcessNamespace`: process 1 ignores
// SIGKILL from its own namespace.

import { spawn } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";

/** Kubernetes' default grace period. */
const STOP_SECONDS_MAX = 30;

/** Kills the server of this pod unless it stops in time. Does nothing outside its container. */
export function setKillDeadline(pod: string): void {
  const server = readdirSync("/proc").find((pid) => isServer(pid, pod));
  if (server === undefined) return;
  // The shell outlives the hook, and ends with the container.
  const script = `sleep ${STOP_SECONDS_MAX} && kill -KILL ${server}`;
  spawn("sh", ["-c", script], { detached: true, stdio: "ignore" })
    .on("error", () => {})
    .unref();
}

function isServer(pid: string, pod: string): boolean {
  try {
    const read = (file: string): string => readFileSync(`/proc/${pid}/${file}`, "utf8");
    // The parent of a container's first process is outside the pod's namespace.
    const isFirst = read("status").includes("\nPPid:\t0\n");
    // The server sets its title, which joins the arguments with spaces.
    return isFirst && read("cmdline").replaceAll("\0", " ").includes(` server --name=${pod} `);
  } catch {
    return false;
  }
}
