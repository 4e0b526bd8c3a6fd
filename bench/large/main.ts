// SPDX-License-Identifier: Apache-2.0
// The whole life of a large store, at several sizes. See bench/method.md.

import { once } from "node:events";
import { statfsSync } from "node:fs";
import { join } from "node:path";
import type { ServerCommand } from "../../test/support/harness/server-command.ts";
import { type Options, OUT_DIR } from "../options.ts";
import { VERSION } from "../pages.ts";
import { reportFailure } from "../starts.ts";
import { sum } from "../statistics.ts";
import { type Life, lifeTables, savedLives, saveLife } from "./results.ts";
import { STEPS, type Step } from "./steps.ts";
import { LargeStore, type StepResult } from "./store.ts";

/** A table has one caption, so the results of other versions must not enter it. */
const RESULTS_DIR = join(OUT_DIR, "large", VERSION);
/** Two copies, each with up to 1.5 times the values. */
const DISK_FACTOR = 3;
/** etcd keeps the WAL of 10,000 transactions, and its last segments. */
const WAL_GIGABYTES_MAX = 4;
const SECONDS = { fixed: 45, perGigabyte: 220 };

export function listLarge(): readonly Step[] {
  return STEPS;
}

export function largeSeconds({ gigabytes, commands }: Options): number {
  return commands.length * sum(gigabytes.map((size) => SECONDS.fixed + size * SECONDS.perGigabyte));
}

function requireSpace(directory: string, gigabytes: number): void {
  const { bavail, bsize } = statfsSync(directory);
  const free = (bavail * bsize) / 1e9;
  const needed = DISK_FACTOR * gigabytes + Math.min(gigabytes + 1, WAL_GIGABYTES_MAX);
  if (free >= needed) return;
  throw new Error(
    `a store of ${gigabytes} GB needs ${Math.ceil(needed)} GB in ${directory}, which has ` +
      `${Math.floor(free)} GB free: choose smaller --sizes, or another --dir`,
  );
}

/** Fills in `life`, and calls `changed` after each change. */
async function live(
  life: Life,
  command: ServerCommand,
  steps: readonly Step[],
  options: Options,
  changed: () => void,
): Promise<void> {
  const { server, gigabytes } = life;
  await using cleanup = new AsyncDisposableStack();
  const record = (step: string, result: StepResult): void => {
    life.steps[step] = result;
    console.error(`  ${server}, ${gigabytes} GB: ${step} took ${result.seconds.toFixed(1)} s`);
    changed();
  };
  const store = await LargeStore.start({ command, gigabytes, options, cleanup, record });
  // A step can take many minutes. It fails when the cleanup has stopped its servers.
  const interrupted = once(options.signal, "abort");
  for (const step of steps) {
    options.signal.throwIfAborted();
    await Promise.race([step.run(store), interrupted]).catch((cause: unknown) => {
      const logs = store.cluster.processes.map(({ log }) => log);
      throw new Error([`the step "${step.name}" has failed`, ...logs].join("\n"), { cause });
    });
  }
  options.signal.throwIfAborted();
  life.isVerified = true;
  changed();
}

/** The tables also have the saved results of earlier runs, unless this run is no full measurement. */
export async function runLarge(names: readonly string[], options: Options): Promise<string> {
  requireSpace(options.parentDir, Math.max(...options.gigabytes));
  const steps = STEPS.filter(({ name, isRequired }) => isRequired || names.includes(name));
  const isSaved = !options.isSmoke && options.scale === 1 && steps.length === STEPS.length;
  const lives: Life[] = [];
  for (const gigabytes of options.gigabytes) {
    for (const command of options.commands) {
      const life: Life = { server: command.name, gigabytes, steps: {}, isVerified: false };
      const changed = (): void => (isSaved ? saveLife(RESULTS_DIR, life) : undefined);
      lives.push(life);
      changed();
      await live(life, command, steps, options, changed).catch((error: unknown) => {
        if (options.signal.aborted) throw error;
        reportFailure(`${command.name} with ${gigabytes} GB`, error);
      });
    }
  }
  return lifeTables(isSaved ? savedLives(RESULTS_DIR) : lives, options.commands[0]?.name ?? "");
}
