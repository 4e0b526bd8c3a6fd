// SPDX-License-Identifier: Apache-2.0
//
// Runs in which one kind of part stays slow or hung, and nothing else fails. They check progress.

import type { SeededRandom } from "../support/harness/seeded-random.ts";
import type { SimMachine, SimWorld } from "./contracts.ts";
import type { Tuning } from "./tuning.ts";

/** Every seed that is a multiple of this has such a run. */
export const SLOW_SEEDS = 5;
/** Longer than any run. */
export const HUNG_MS = 1_000_000;
/** The cluster has a leader by then. */
const BEGIN_MS = 4000;

export interface Slowness {
  readonly atMs: number;
  /** `process`: it is paused for `ms`, again and again. */
  readonly part: "wal" | "store" | "link" | "process";
  readonly target: "leader" | "follower" | "all";
  /** Added to each sync, commit or message. */
  readonly ms: number;
}

export function planSlowness(random: SeededRandom): Slowness {
  const pick = <T>(choices: readonly [T, ...T[]]): T =>
    choices[random.intBelow(choices.length)] ?? choices[0];
  const atMs = BEGIN_MS + random.intBelow(1000);
  const target = pick(["leader", "leader", "follower", "all"] as const);
  if (target === "all") {
    const part = pick(["wal", "store", "link"] as const);
    // The round trip stays below the election timeout, and above the interval of retries.
    const ms = part === "link" ? 200 + random.intBelow(100) : 600 + random.intBelow(1000);
    return { atMs, part, target, ms };
  }
  const part = pick(["wal", "wal", "store", "link", "process"] as const);
  if (part === "link") return { atMs, part, target, ms: pick([200, 1500, HUNG_MS]) };
  return { atMs, part, target, ms: pick([2500, HUNG_MS]) };
}

/** The server's own limits and a network without loss: only the slow part delays requests. */
export function slowTuning(drawn: Tuning): Tuning {
  const { network } = drawn;
  return {
    ...drawn,
    members: drawn.members > 3 ? 5 : 3,
    preVote: true,
    messageBytes: 1_000_000,
    inflightMessages: 512,
    uncommittedBytes: 1_000_000,
    requestTimeoutTicks: 70,
    catchupEntries: 200,
    slicePauseMs: 1,
    logBytes: 1_000_000,
    network: {
      ...network,
      delayMs: Math.min(network.delayMs, 5),
      jitterMs: 0,
      unequalMs: 0,
      dropChance: 0,
      duplicateChance: 0,
      lateChance: 0,
      cutChance: 0,
    },
  };
}

/** Makes the part slow until `endMs`; returns the machines that have it. */
export function slowDown(world: SimWorld, slowness: Slowness, endMs: number): SimMachine[] {
  const { part, target, ms } = slowness;
  const leader = world.leader()?.machine;
  const one = world.machines.find((machine) => (machine === leader) === (target === "leader"));
  const machines = world.machines.filter((machine) => target === "all" || machine === one);
  world.transcript.note("slow", JSON.stringify(slowness), one?.number);
  for (const machine of machines) {
    machine.stallEndMs = endMs;
    if (part === "wal") machine.stallMs = ms;
    else if (part === "store") machine.storeStallMs = ms;
    else if (part === "link") world.network.slowDown(machine.number, ms);
    else pauseRepeatedly(world, machine, ms);
  }
  return machines;
}

/** The member runs for one tick between the pauses. */
function pauseRepeatedly(world: SimWorld, machine: SimMachine, ms: number): void {
  if (world.isCalm) return;
  machine.isPaused = true;
  world.schedule.after(ms, () => {
    world.resume(machine);
    world.schedule.after(world.tuning.tickMs, () => pauseRepeatedly(world, machine, ms));
  });
}
