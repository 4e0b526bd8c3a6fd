// SPDX-License-Identifier: Apache-2.0

import { majorityOf } from "../../../src/base/majority.ts";
import { isStarted } from "../../../src/core/membership/index.ts";
import type { SeededRandom } from "../../support/harness/seeded-random.ts";
import { machineStates, mount, raftStates, startupStates } from "./actions.ts";
import {
  historyOf,
  initialId,
  keyOf,
  machineOf,
  memberAt,
  membersOf,
  type Rules,
  realId,
  Violation,
  type World,
} from "./world.ts";

/** Without faults, each round takes every member one step further. */
const ROUNDS_MAX = 40;

export function subsetsOf(items: readonly number[]): number[][] {
  return Array.from({ length: 2 ** items.length }, (_, mask) =>
    items.filter((_, at) => mask & (1 << at)),
  );
}

const positionsOf = (world: World): number[] => world.machines.map((_, at) => at);

/** Checks every state that can follow these; returns how many there are. */
export function exploreAll(
  rules: Rules,
  starts: Iterable<World>,
  checksProgress = true,
  check?: (rules: Rules, world: World) => void,
): number {
  const seen = new Set<string>();
  const healing = new Set<string>();
  const open: World[] = [];
  const add = (world: World): void => {
    const key = keyOf(world);
    if (seen.has(key)) return;
    seen.add(key);
    open.push(world);
  };
  for (const start of starts) {
    const all = positionsOf(start);
    const subsets = subsetsOf(all);
    add(start);
    for (let world = open.pop(); world !== undefined; world = open.pop()) {
      for (const subset of subsets) {
        raftStates(rules, world, subset).forEach(add);
        for (const at of all)
          if (!subset.includes(at)) startupStates(rules, world, at, subset).forEach(add);
      }
      for (const at of all) machineStates(world, at).forEach(add);
      check?.(rules, world);
      if (checksProgress) checkProgress(rules, world, healing);
    }
  }
  return seen.size;
}

/** One random run, and then progress. */
export function exploreRandomly(
  rules: Rules,
  start: World,
  random: SeededRandom,
  steps: number,
): void {
  const all = positionsOf(start);
  let world = start;
  for (let step = 0; step < steps; step++) {
    const at = random.intBelow(all.length);
    const reached = all.filter((each) => each !== at && random.chance(80));
    const kind = random.intBelow(10);
    let next = machineStates(world, at);
    if (kind >= 6) next = raftStates(rules, world, [at, ...reached]);
    else if (kind >= 1) next = startupStates(rules, world, at, reached);
    if (next.length > 0) world = next[random.intBelow(next.length)] ?? world;
  }
  checkProgress(rules, world, new Set());
}

/** The history that a quorum of intact disks holds, if there is one and no other is around. */
function survivingHistory(world: World): string | undefined {
  const used = world.machines.filter(({ volume }) => volume.content !== undefined);
  const [history, ...others] = new Set(used.map(({ volume }) => historyOf(volume)));
  if (history === undefined || others.length > 0 || clustersIn(world) > 1) return undefined;
  const log = world.committed[history];
  if (log === undefined) return undefined;
  const voters = membersOf(log).filter(({ isLearner }) => !isLearner);
  const intact = voters.filter(({ id }) =>
    world.machines.some(({ volume }) => volume.state === "intact" && realId(volume.id ?? 0) === id),
  );
  return intact.length >= majorityOf(voters.length) ? history : undefined;
}

function clustersIn({ machines }: World): number {
  return new Set(machines.flatMap(({ volume }) => volume.cluster ?? [])).size;
}

function isFirstStart(world: World): boolean {
  return Object.keys(world.committed).length === 0 && clustersIn(world) <= 1;
}

function isHealthy(world: World): boolean {
  return Object.values(world.committed).some((log) =>
    world.machines.every(({ volume, hasLostMarker }, at) => {
      const member = memberAt(log, at);
      // Only an operator adds a machine that never belonged to this cluster.
      if (member === undefined) return hasLostMarker || !log.includes(`initial:${initialId(at)}`);
      const isVoting = isStarted(member) && !member.isLearner;
      return isVoting && volume.state === "intact" && realId(volume.id ?? 0) === member.id;
    }),
  );
}

/** With all volumes mounted and all members up, every member becomes a voter unaided. */
function checkProgress(rules: Rules, from: World, healing: Set<string>): void {
  const all = positionsOf(from);
  let world = { ...all.reduce(mount, from), faultsLeft: 0, writesLeft: 0 };
  if (survivingHistory(world) === undefined && !isFirstStart(world)) return;
  for (let round = 0; round < ROUNDS_MAX; round++) {
    const key = keyOf(world);
    if (healing.has(key) || isHealthy(world)) return;
    const before = world;
    for (const at of all) {
      const others = all.filter((each) => each !== at);
      world = startupStates(rules, world, at, others).at(-1) ?? world;
    }
    const running = all.filter((at) => machineOf(world, at).volume.state === "intact");
    world = raftStates(rules, world, running).at(-1) ?? world;
    if (keyOf(world) === key) throw new Violation("the cluster does not become healthy", before);
    healing.add(key);
  }
  throw new Violation("the cluster keeps changing", world);
}
