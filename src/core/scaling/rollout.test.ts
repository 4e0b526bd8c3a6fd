// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// Explores every state that a rollout reaches while the template changes and a pod fails at any time.

import { expect, test } from "vitest";
import { majorityOf } from "../../base/majority.ts";
import { READY_MS_MIN, type RolloutStep, type RolloutView, rolloutStep } from "./rollout.ts";
import { OUTAGE_MS_MAX } from "./scaling.ts";

/** Templates: `a` and `b` work, `c` crashes, `i` isolates its server, and `s` has a failing sidecar. */
const works = (revision: string): boolean => revision < "c";

interface World {
  readonly revision: string;
  /** One revision per pod; - while it is being replaced. */
  readonly pods: string;
  readonly leader: number;
  /** The pod whose node has failed; -1 for none. */
  readonly down: number;
}

type Decide = (view: RolloutView) => RolloutStep;

const voting = ({ pods, down }: World): number[] =>
  [...pods].flatMap((revision, at) => ("abs".includes(revision) && at !== down ? at : []));
const hasQuorum = (world: World): boolean => voting(world).length >= majorityOf(world.pods.length);
const started = (world: World): World => ({
  ...world,
  pods: world.pods.replaceAll("-", world.revision),
});

function viewOf(world: World, isLongOutage = true): RolloutView {
  const pods = [...world.pods].map((revision, ordinal) => {
    const isDown = "-c".includes(revision) || ordinal === world.down;
    const isServing = hasQuorum(world) && voting(world).includes(ordinal);
    const isReady = isServing && works(revision);
    return {
      ordinal,
      revision: revision === "-" ? world.revision : revision,
      state: isDown ? ("down" as const) : isReady ? ("ready" as const) : ("unready" as const),
      isServing,
      isTerminating: false,
      isLeader: isReady && ordinal === world.leader,
    };
  });
  const outageMs = !hasQuorum(world) && isLongOutage ? OUTAGE_MS_MAX : 0;
  const { revision } = world;
  return {
    revision,
    isRollingUpdate: false,
    pods,
    members: pods.length,
    outageMs,
    readyMs: READY_MS_MIN,
  };
}

/** Takes the controller's step, and throws if it violates an invariant. */
function afterStep(world: World, decide: Decide, isLongOutage = true): World {
  const view = viewOf(world, isLongOutage);
  const step = decide(view);
  if (step.kind !== "restart") return world;
  const violated = (what: string) => new Error(`${what}: ${JSON.stringify(world)}`);
  const { ordinal, state, isLeader } = step.pod;
  const next = { ...world, pods: [...world.pods].with(ordinal, "-").join("") };
  const others = view.pods.filter((pod) => pod.ordinal !== ordinal);
  if (others.length > 0 && hasQuorum(world) && !hasQuorum(next)) throw violated("loses the quorum");
  if (state === "ready" && others.some((pod) => pod.state !== "ready")) {
    throw violated("restarts a ready pod before an unready one");
  }
  if (isLeader && others.some((pod) => pod.revision !== world.revision)) {
    throw violated("restarts the leader before a follower");
  }
  const hasFailed = !works(world.revision) && started(world).pods.includes(world.revision);
  const mayGainVoter = state === "down" && world.revision === "s";
  if (hasFailed && !mayGainVoter && hasQuorum(world) && works(`${world.pods[ordinal]}`)) {
    throw violated("gives a second pod a bad template");
  }
  return next;
}

function explore(size: number, decide: Decide): World[] {
  const first = { revision: "a", pods: "a".repeat(size), leader: 0, down: -1 };
  const keyOf = (world: World): string => Object.values(world).join();
  const worlds = new Map<string, World>([[keyOf(first), first]]);
  const revisions = size === 5 ? "abc" : "abcis";
  for (const world of worlds.values()) {
    const following = [
      afterStep(world, decide),
      afterStep(world, decide, false),
      started(world),
      ...[...revisions].map((revision) => ({ ...world, revision })),
      ...[-1, 0, size - 1].map((down) => ({ ...world, down })),
      ...[0, size - 1].map((leader) => ({ ...world, leader })),
    ];
    for (const next of following) worlds.set(keyOf(next), next);
  }
  return [...worlds.values()];
}

test.each([1, 3, 5])(
  "%i members keep their quorum, and any good template is rolled out",
  (size) => {
    const stuck = explore(size, rolloutStep).filter((start) => {
      if (start.down >= 0 || !works(start.revision)) return false;
      let world = started(start);
      for (let steps = 0; steps < size; steps++) world = started(afterStep(world, rolloutStep));
      return (
        rolloutStep(viewOf(world)).kind !== "done" || world.pods !== start.revision.repeat(size)
      );
    });
    expect(stuck.slice(0, 3)).toEqual([]);
  },
);

test("the exploration finds the fault of Kubernetes' rolling update", () => {
  const rollingUpdate: Decide = ({ pods, revision }) => {
    const pod = pods.findLast((each) => each.revision !== revision || each.state !== "ready");
    return pod && pod.revision !== revision ? { kind: "restart", pod } : { kind: "done" };
  };
  const world = { revision: "b", pods: "aaa", leader: 0, down: 1 };
  expect(() => afterStep(world, rollingUpdate)).toThrow("loses the quorum");
  expect(() => explore(3, rollingUpdate)).toThrow();
});

const step = (revision: string, pods: string, down: number, isLongOutage: boolean) =>
  rolloutStep(viewOf({ revision, pods, leader: 0, down }, isLongOutage));

test("without a quorum, a rollback proceeds and a crashing template does not spread", () => {
  expect(step("a", "aac", 1, false)).toMatchObject({ kind: "restart", pod: { ordinal: 2 } });
  expect(step("c", "aac", 1, true)).toMatchObject({ kind: "wait", pod: { ordinal: 2 } });
  expect(step("a", "aai", 1, false).kind).toBe("wait");
  expect(step("a", "aai", 1, true)).toMatchObject({ kind: "restart", pod: { ordinal: 2 } });
});

test("one of two voters keeps running although its pod is unready", () => {
  expect(step("b", "as", -1, false).kind).toBe("wait");
});

test("members without a pod count towards the quorum, and pods must have stayed ready", () => {
  const view = viewOf({ revision: "b", pods: "aaa", leader: 0, down: -1 });
  expect(rolloutStep(view)).toMatchObject({ kind: "restart", pod: { ordinal: 2 } });
  expect(rolloutStep({ ...view, members: 5 }).kind).toBe("wait");
  expect(rolloutStep({ ...view, readyMs: READY_MS_MIN - 1 }).kind).toBe("wait");
});
