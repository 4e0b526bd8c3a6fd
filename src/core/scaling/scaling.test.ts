// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// Explores every state that the steps reach while the size changes and pods fail at any time.

import { expect, test } from "vitest";
import { majorityOf } from "../../base/majority.ts";
import { type CreationView, creationStep, nextPodCount, scalingStep } from "./index.ts";
import { OUTAGE_MS_MAX, type ScalingStep, type ScalingView } from "./scaling.ts";

const SIZES = [1, 3, 5];
const ORDINALS = [0, 1, 2, 3, 4];

interface World {
  readonly size: number;
  readonly pods: number;
  readonly volumes: number;
  /** One letter per pod: voter, learner, or - for no member. */
  readonly roles: string;
  readonly leader: number;
  /** The pod that has failed; -1 for none. */
  readonly down: number;
}

type Decide = (view: ScalingView) => ScalingStep;

const runs = (world: World, at: number): boolean => at < world.pods && at !== world.down;
const having = ({ roles }: World, role: string) => ORDINALS.filter((at) => roles[at] === role);
const withRole = (world: World, at: number, role: string): World => ({
  ...world,
  roles: [...world.roles].with(at, role).join(""),
});

function hasQuorum(world: World): boolean {
  const voters = having(world, "v");
  return voters.filter((at) => runs(world, at)).length >= majorityOf(voters.length);
}

function viewOf(world: World): ScalingView {
  const members = ORDINALS.filter((at) => world.roles[at] !== "-").map((at) => ({
    id: BigInt(at),
    ordinal: at,
    isReady: world.roles[at] === "v" && runs(world, at),
    isLeader: at === world.leader && runs(world, at),
  }));
  const seen = hasQuorum(world) ? members : undefined;
  return { ...world, isCreated: true, members: seen, outageMs: OUTAGE_MS_MAX };
}

/** Takes the controller's step, and throws if it violates an invariant. */
function afterStep(world: World, decide: Decide): World {
  const step = decide(viewOf(world));
  const violated = (what: string) => new Error(`${what}: ${JSON.stringify(world)}`);
  let next = world;
  if (step.kind === "scale") {
    next = { ...world, pods: step.pods, volumes: Math.max(world.volumes, step.pods) };
    const stopsVoter = having(world, "v").some((at) => at >= step.pods && at < world.pods);
    if (stopsVoter) throw violated("stops a voter");
  } else if (step.kind === "add") {
    if (having(world, "l").length > 0) throw violated("adds a second learner");
    next = withRole(world, step.ordinal, "l");
  } else if (step.kind === "remove") {
    if (step.member.isLeader) throw violated("removes the leader");
    next = withRole(world, Number(step.member.id), "-");
  } else if (step.kind === "moveLeader") next = { ...world, leader: Number(step.to.id) };
  if (hasQuorum(world) && !hasQuorum(next)) throw violated("loses the quorum");
  return next;
}

function afterPromotion(world: World): World {
  const [learner] = having(world, "l");
  const isDue = learner !== undefined && runs(world, learner) && hasQuorum(world);
  return isDue ? withRole(world, learner, "v") : world;
}

function explore(decide: Decide): World[] {
  const first = { size: 1, pods: 1, volumes: 1, roles: "v----", leader: 0, down: -1 };
  const keyOf = (world: World): string => Object.values(world).join();
  const worlds = new Map<string, World>([[keyOf(first), first]]);
  for (const world of worlds.values()) {
    const canRejoin = world.down >= 0 && hasQuorum(world) && world.roles[world.down] === "v";
    const following = [
      afterStep(world, decide),
      afterPromotion(world),
      ...SIZES.map((size) => ({ ...world, size })),
      ...[-1, ...ORDINALS].map((down) => ({ ...world, down })),
      ...having(world, "v").map((leader) => ({ ...world, leader })),
      // kubectl scale, and a pod without its data that has removed its old ID.
      ...[0, 1].map((pods) => ({ ...world, pods })),
      ...(canRejoin ? [withRole(world, world.down, "-")] : []),
    ];
    for (const next of following) worlds.set(keyOf(next), next);
  }
  return [...worlds.values()];
}

test("no step costs the quorum, and every state leads to the requested size", () => {
  const worlds = explore(scalingStep);
  expect(worlds.length).toBeGreaterThan(5000);
  const stuck = worlds.filter((start) => {
    if (start.down >= 0) return false;
    let world = start;
    for (let steps = 0; steps < 20; steps++) world = afterPromotion(afterStep(world, scalingStep));
    const { size, pods, roles } = world;
    const isDone = scalingStep(viewOf(world)).kind === "done";
    return !isDone || pods !== size || roles !== "v".repeat(size).padEnd(5, "-");
  });
  expect(stuck.slice(0, 3)).toEqual([]);
});

test("the exploration finds the fault of setting replicas to the size", () => {
  const naive: Decide = (view) =>
    view.pods === view.size ? scalingStep(view) : { kind: "scale", pods: view.size };
  expect(() => explore(naive)).toThrow("stops a voter");
});

const THREE: World = { size: 3, pods: 3, volumes: 5, roles: "vvv--", leader: 0, down: -1 };

test("a failed surplus member is removed first, and a failed member that stays prevents scaling", () => {
  const step = (change: Partial<World>) => scalingStep(viewOf({ ...THREE, ...change }));
  expect(step({ size: 1, down: 1 })).toMatchObject({ kind: "remove", member: { ordinal: 1 } });
  expect(step({ size: 1, down: 0 })).toEqual({ kind: "wait", reason: "not ready: pod 0" });
  expect(step({ size: 5, down: 2 })).toEqual({ kind: "wait", reason: "not ready: pod 2" });
});

test("a member outside the StatefulSet stops all changes of members", () => {
  const view = viewOf({ ...THREE, size: 1 });
  const foreign = { id: 9n, ordinal: undefined, isReady: false, isLeader: false };
  expect(scalingStep({ ...view, members: [...(view.members ?? []), foreign] }).kind).toBe("wait");
});

test("without a quorum, pods are started only where a cluster may exist", () => {
  const view = { ...viewOf(THREE), pods: 1, members: undefined, outageMs: 0 };
  expect(scalingStep({ ...view, isCreated: false, volumes: 1 }).kind).toBe("wait");
  expect(scalingStep({ ...view, isCreated: false })).toEqual({ kind: "scale", pods: 5 });
  expect(scalingStep(view)).toEqual({ kind: "scale", pods: 3 });
  expect(scalingStep({ ...viewOf(THREE), isCreated: false })).toEqual({ kind: "record" });
});

test.each<[Partial<CreationView>, string]>([
  [{}, "create"],
  [{ staged: ["a"] }, "create"],
  [{ staged: ["a"], created: "a", volumes: 3 }, "activate"],
  [{ staged: ["a"], created: "b" }, "join"],
  [{ created: "a", snapshot: "present" }, "join"],
  [{ volumes: 2, snapshot: "present" }, "join"],
  [{ hasBackups: true }, "wait"],
  [{ snapshot: "missing" }, "wait"],
  [{ hasBackups: true, snapshot: "present" }, "create"],
])("an empty pod 0 with %o: %s", (change, kind) => {
  const first = { created: undefined, staged: [], volumes: 1, hasBackups: false };
  expect(creationStep({ ...first, snapshot: "none", ...change }).kind).toBe(kind);
});

test.each([
  [1, 3, [true, true, true], 1],
  [1, 3, [true, true, false], 1],
  [1, 3, [false, false, true], 2],
  [1, 3, [false, true, false], 3],
  [5, 3, [true, true, true], 3],
])(
  "from %i pods towards %i, with the names %j taken, the next count is %i",
  (pods, wanted, isTaken, count) => {
    expect(nextPodCount(pods, wanted, isTaken)).toBe(count);
  },
);
