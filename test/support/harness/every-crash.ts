// SPDX-License-Identifier: Apache-2.0

import type { SimDisk } from "./sim-disk.ts";

/** Each seed selects which unsynced sectors and names are lost. */
const SEEDS = 9;
/** More steps than any scenario has, to detect one that never ends. */
const STEPS_MAX = 5000;

export interface CrashScenario<World extends { readonly disk: SimDisk }> {
  /** Creates the initial state, durably; the same each time. */
  prepare(): World | Promise<World>;
  /** The interrupted operation. Records in the world what was acknowledged. */
  run(world: World): void | Promise<void>;
  /** Checks what survived the power failure. */
  check(world: World): void | Promise<void>;
}

/** For slow scenarios: how often each step is tried, and how many steps to skip. */
export interface CrashShare {
  readonly seeds?: number;
  readonly stride?: number;
}

/**
 * Cuts the power before every single disk change of a scenario, several times each with different
 * losses, and finally after the last one. Returns the number of changes.
 */
export async function crashEverywhere<World extends { readonly disk: SimDisk }>(
  scenario: CrashScenario<World>,
  { seeds = SEEDS, stride = 1 }: CrashShare = {},
): Promise<number> {
  for (let step = 0; step < STEPS_MAX; step += stride) {
    let wasDark = false;
    for (let seed = 0; seed < seeds; seed++) {
      try {
        wasDark = await crashOnce(scenario, step, seed);
      } catch (cause) {
        throw new Error(`power failure before step ${step}, losses of seed ${seed}`, { cause });
      }
    }
    if (!wasDark) return step;
  }
  throw new Error(`the scenario takes more than ${STEPS_MAX} steps`);
}

/** Returns whether the power failed before the end. */
async function crashOnce<World extends { readonly disk: SimDisk }>(
  scenario: CrashScenario<World>,
  step: number,
  seed: number,
): Promise<boolean> {
  const world = await scenario.prepare();
  world.disk.cutPowerAfter(step);
  try {
    await scenario.run(world);
  } catch (error) {
    if (!world.disk.isDark) throw error;
  }
  const { isDark } = world.disk;
  world.disk.crash({ seed });
  await scenario.check(world);
  return isDark;
}
