// SPDX-License-Identifier: Apache-2.0

import { execFile, spawn } from "node:child_process";
import { openSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";

const WAIT_MS_MAX = 240_000;
const POLL_GAP_MS = 250;

export const ROOT: string = join(import.meta.dirname, "../../..");
/** Where `.ci/run` installs programs. The node has another `HOME`, and gets this variable. */
export const CACHE: string = process.env["XDG_CACHE_HOME"] || join(homedir(), ".cache");
export const KUBERNETES_BIN: string = join(CACHE, "etcdx-ci/kubelet/bin");
/** Has the `helm` of version 4; that of `KUBERNETES_BIN` is version 3. */
export const HELM_4_BIN: string = join(CACHE, "etcdx-ci/helm4/bin");
export const CONTAINERD: string = join(CACHE, "etcdx-ci/containerd/usr");

/** Runs a script that stops at its first error, and returns its output. */
export function shell(script: string, input = "", cwd?: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const words = ["--norc", "-euo", "pipefail", "-c", script];
    const child = execFile("bash", words, { cwd, maxBuffer: 1 << 26 }, (error, stdout, stderr) => {
      if (error === null) resolve(stdout.trim());
      else reject(new Error(`${script}\n${stdout}${stderr}`));
    });
    child.stdin?.on("error", () => {}).end(input);
  });
}

/** Starts a program that runs until the node is removed, with its log in `/var/log`. */
export function daemon(program: string, ...words: string[]): void {
  const log = openSync(`/var/log/${program}.log`, "a");
  spawn(program, words, { stdio: ["ignore", log, log] }).unref();
}

/** Repeats a script until it succeeds. */
export async function untilSuccess(script: string): Promise<string> {
  for (const endMs = performance.now() + WAIT_MS_MAX; ; await delay(POLL_GAP_MS)) {
    try {
      return await shell(script);
    } catch (error) {
      if (performance.now() > endMs) throw error;
    }
  }
}
