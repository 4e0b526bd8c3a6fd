// SPDX-License-Identifier: Apache-2.0

import assert from "node:assert/strict";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { TestCluster } from "../../../support/harness/cluster.ts";
import type { Tmux } from "./tmux.ts";

/** The environment of a step. */
export interface Stage {
  readonly tmux: Tmux;
  readonly cluster: TestCluster;
}

export type Step = (stage: Stage) => Promise<void>;

/** Starts `top` and waits for its first screen; writes its process ID to the file `pid`. */
export async function start(
  { tmux, cluster }: Stage,
  before = "",
  ...flags: readonly string[]
): Promise<void> {
  const words = ["bin/etcdx", "top", `--endpoints=${cluster.endpoints.join()}`, ...flags].join(" ");
  const script = `echo \\$\\$ > ${tmux.dir}/pid; ${before} exec ${words}`;
  tmux.command(`sh -c "${script}"; echo "code $?"; stty -a > ${tmux.dir}/after`);
  await tmux.until(/^ HEALTHY/);
  assert.equal(tmux.flags(), "1 0");
}

export function kill({ tmux }: Stage, signal: NodeJS.Signals): void {
  process.kill(Number(readFileSync(join(tmux.dir, "pid"), "utf8")), signal);
}

/** Waits for the shell, and checks that the terminal was restored. */
export async function ended({ tmux }: Stage, code: number): Promise<string> {
  const after = join(tmux.dir, "after");
  const text = await tmux.until(new RegExp(`^code ${code}$`, "m"));
  while (!existsSync(after) || readFileSync(after, "utf8") === "") await delay(20);
  assert.equal(tmux.flags(), "0 1");
  assert.equal(readFileSync(after, "utf8"), readFileSync(join(tmux.dir, "before"), "utf8"));
  rmSync(after);
  return text;
}
