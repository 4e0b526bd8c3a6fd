// SPDX-License-Identifier: Apache-2.0

import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";

export const root: string = join(import.meta.dirname, "../..");
export const native: readonly string[] = [process.execPath, join(root, "bin/etcdx")];

const COMMAND_MS_MAX = 180_000;
const POLL_MS = 200;

export interface Expectation {
  readonly prints?: RegExp;
  readonly code?: number;
  readonly input?: string;
  readonly env?: Readonly<Record<string, string>>;
}

/** Runs a command in a directory, checks its outcome, and returns its output. */
export function expectRun(cwd: string, command: readonly string[], expected: Expectation = {}) {
  const [program = "", ...words] = command;
  // Files, because programs under Wine cannot use Unix pipes.
  const [input, output] = [join(cwd, "input"), join(cwd, "output")];
  writeFileSync(input, expected.input ?? "");
  const [from, to] = [openSync(input, "r"), openSync(output, "w")];
  const env = { ...process.env, ...expected.env };
  const options = { cwd, env, timeout: COMMAND_MS_MAX };
  const { status, error } = spawnSync(program, words, { ...options, stdio: [from, to, to] });
  for (const descriptor of [from, to]) closeSync(descriptor);
  if (error !== undefined)
    throw new Error(`${program} failed; see test/platforms/main.ts`, { cause: error });
  const text = readFileSync(output, "utf8");
  const line = command.join(" ").replaceAll(`${cwd}/`, "");
  assert.equal(status, expected.code ?? 0, `${line}\n${text}`);
  assert.match(text, expected.prints ?? /^/);
  console.log(`ok ${line.slice(-100)}`);
  return text;
}

/** Starts a member, and resolves when it serves clients. Disposing of it is a SIGKILL. */
export async function startMember(
  etcdx: readonly string[],
  config: string,
): Promise<AsyncDisposable> {
  const [program = "", ...words] = [...etcdx, "server", `--config-file=${config}`];
  const log = `${config}.log`;
  const descriptor = openSync(log, "w");
  const child = spawn(program, words, { stdio: ["ignore", descriptor, descriptor] });
  closeSync(descriptor);
  const exited = once(child, "exit");
  const dispose = async (): Promise<void> => {
    child.kill("SIGKILL");
    await exited;
  };
  const deadlineMs = Date.now() + COMMAND_MS_MAX;
  while (!readFileSync(log, "utf8").includes("ready to serve client requests")) {
    if ((child.exitCode ?? child.signalCode) !== null || Date.now() > deadlineMs) {
      await dispose();
      throw new Error(`the member did not start:\n${readFileSync(log, "utf8").slice(-2000)}`);
    }
    await pause(POLL_MS);
  }
  return { [Symbol.asyncDispose]: dispose };
}
