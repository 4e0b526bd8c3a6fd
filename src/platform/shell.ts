// SPDX-License-Identifier: Apache-2.0

import { spawn } from "node:child_process";
import { once } from "node:events";

/** A command that takes longer is killed. */
const COMMAND_MS_MAX = 60 * 60_000;
/** Time between SIGTERM and SIGKILL. */
const GRACE_MS = 2000;
/** Time for the rest of the error output to arrive after the exit. */
const OUTPUT_MS_MAX = 100;
const ERROR_CHARACTERS_MAX = 2000;

/**
 * Runs a command of the operator in a shell; rejects with the end of its error output if it fails.
 * `abort` and the time limit kill it with all its children.
 */
export async function runInShell(
  command: string,
  variables: Readonly<Record<string, string>>,
  abort: AbortSignal,
): Promise<void> {
  abort.throwIfAborted();
  const env = { ...process.env, ...variables };
  const child = spawn("/bin/sh", ["-c", command], {
    env,
    detached: true,
    stdio: ["ignore", "ignore", "pipe"],
  });
  let output = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    output = (output + text).slice(-ERROR_CHARACTERS_MAX);
  });
  const signalGroup = (signal: NodeJS.Signals): void => {
    try {
      if (child.pid !== undefined) process.kill(-child.pid, signal);
    } catch {
      // All of its processes have exited.
    }
  };
  const abandon = new AbortController();
  let grace: NodeJS.Timeout | undefined;
  const kill = (): void => {
    signalGroup("SIGTERM");
    grace ??= setTimeout(() => {
      signalGroup("SIGKILL");
      // A process that waits for a hung volume does not exit, and must not delay a stop.
      if (abort.aborted) abandon.abort();
    }, GRACE_MS);
  };
  const limit = setTimeout(kill, COMMAND_MS_MAX);
  abort.addEventListener("abort", kill);
  try {
    const [code, signal] = await once(child, "exit", { signal: abandon.signal });
    if (code === 0) return;
    if (!child.stderr.readableEnded) {
      await once(child.stderr, "end", { signal: AbortSignal.timeout(OUTPUT_MS_MAX) }).catch(
        () => {},
      );
    }
    const how = code === null ? `was killed by ${signal}` : `exited with code ${code}`;
    throw new Error(`the command ${how}${output.trim() === "" ? "" : `: ${output.trim()}`}`);
  } finally {
    if (grace !== undefined) signalGroup("SIGKILL");
    clearTimeout(grace);
    clearTimeout(limit);
    abort.removeEventListener("abort", kill);
    child.stderr.destroy();
    child.unref();
  }
}
