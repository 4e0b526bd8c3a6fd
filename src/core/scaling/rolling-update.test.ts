// SPDX-License-Identifier: Apache-2.0
//
// Explores every state of Kubernetes' rolling update together with the controller and the hooks, while
// the template changes, a node fails, and any pod is deleted at any time.

import { expect, test } from "vitest";
import { READY_MS_MIN, rolloutStep } from "./rollout.ts";
import { OUTAGE_MS_MAX } from "./scaling.ts";
import { terminationStep } from "./termination.ts";

const ORDINALS = [0, 1, 2];

interface World {
  /** The templates `a` and `b` work, and `c` crashes. */
  readonly revision: string;
  /** One revision per pod, in upper case while it is terminating. */
  readonly pods: string;
  /** The pod whose node has failed; -1 for none. */
  readonly down: number;
}

type Actor = (world: World) => World;

const revisionOf = ({ pods }: World, at: number): string => pods.charAt(at).toLowerCase();
const isTerminating = ({ pods }: World, at: number): boolean => pods.charAt(at) < "a";
const running = (world: World) =>
  ORDINALS.filter((at) => revisionOf(world, at) !== "c" && at !== world.down);
const ready = (world: World): number[] => (running(world).length >= 2 ? running(world) : []);
const withPod = (world: World, at: number, pod: string): World => ({
  ...world,
  pods: [...world.pods].with(at, pod).join(""),
});
const terminate = (world: World, at: number) =>
  withPod(world, at, revisionOf(world, at).toUpperCase());

const kubernetes: Actor = (world) => {
  const isDone = (at: number) => world.pods[at] === world.revision && ready(world).includes(at);
  const at = ORDINALS.findLast((each) => !isDone(each));
  return at === undefined || revisionOf(world, at) === world.revision
    ? world
    : terminate(world, at);
};

const controller: Actor = (world) => {
  const pods = ORDINALS.map((ordinal) => {
    const [isServing, isLeaving] = [ready(world).includes(ordinal), isTerminating(world, ordinal)];
    const up = isServing && !isLeaving ? ("ready" as const) : ("unready" as const);
    const state = running(world).includes(ordinal) ? up : ("down" as const);
    const revision = revisionOf(world, ordinal);
    return { ordinal, revision, state, isServing, isTerminating: isLeaving, isLeader: false };
  });
  const times = { outageMs: ready(world).length > 0 ? 0 : OUTAGE_MS_MAX, readyMs: READY_MS_MIN };
  const step = rolloutStep({ ...world, pods, members: 3, isRollingUpdate: true, ...times });
  return step.kind === "restart" ? terminate(world, step.pod.ordinal) : world;
};

/** Stops and replaces a pod if its hook allows that. Throws if the stop costs the quorum. */
const hooks = ORDINALS.map((own) => (world: World): World => {
  if (!isTerminating(world, own)) return world;
  const { steadyMs } = terminationStep({
    own,
    voters: 3,
    ready: ready(world),
    terminating: running(world).filter((at) => isTerminating(world, at)),
    notTerminating: running(world).filter((at) => !isTerminating(world, at)),
    isOutsideQuorum: !ready(world).includes(own),
    fate: "unknown",
  });
  if (!Number.isFinite(steadyMs)) return world;
  if (ready(world).length === 2 && ready(world).includes(own)) {
    throw new Error(`pod ${own} loses the quorum: ${JSON.stringify(world)}`);
  }
  return withPod(world, own, world.revision);
});

/** The states from which a good template does not reach every pod once no node has failed. */
function stuckWorlds(actors: readonly Actor[]): World[] {
  const first = { revision: "a", pods: "aaa", down: -1 };
  const worlds = new Map([["", first]]);
  for (const world of worlds.values()) {
    const following = [
      ...actors.map((act) => act(world)),
      ...ORDINALS.map((at) => terminate(world, at)),
      ...[..."abc"].map((revision) => ({ ...world, revision })),
      ...[-1, ...ORDINALS].map((down) => ({ ...world, down })),
    ];
    for (const next of following) worlds.set(Object.values(next).join(), next);
  }
  return [...worlds.values()].filter((start) => {
    if (start.down >= 0 || start.revision === "c") return false;
    const rounds = Array.from({ length: 8 }, () => actors).flat();
    return rounds.reduce((world, act) => act(world), start).pods !== start.revision.repeat(3);
  });
}

test("no stop costs the quorum, and any good template is rolled out", () => {
  expect(stuckWorlds([kubernetes, controller, ...hooks]).slice(0, 3)).toEqual([]);
});

test("without the controller, a rollback beside a failed pod never completes", () => {
  const rollback = { revision: "a", pods: "acb", down: -1 };
  expect(stuckWorlds([kubernetes, ...hooks])).toContainEqual(rollback);
});
