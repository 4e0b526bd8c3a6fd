// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// The invariants of ADR 126 in every reachable state of three members, around the real `restoreStep`. An operator
// restores any machine at any time. As in world.ts, each action picks the peers that it reaches, and any action may
// follow any other, which covers every start order and a crash between any two steps.

import { expect, test } from "vitest";
import {
  type History,
  offerOf,
  type RestoredData,
  type RestoredPeer,
  restoreStep,
} from "../../../src/core/startup/index.ts";
import { isThorough } from "../../support/harness/thorough.ts";
import { subsetsOf } from "./explore.ts";

type Rule = typeof restoreStep;
type Backup = "monday" | "tuesday";

interface Directory {
  readonly data: RestoredData;
  /** Set once the member has begun, with the members whose names its log has. */
  readonly run?: { readonly history: History; readonly started: readonly number[] };
}

interface World {
  readonly directories: readonly (Directory | undefined)[];
  /** The operator's restores so far, which is also the time in hours. */
  readonly restores: number;
  /** By cluster ID: the state and revision that it has served, and the tickets of its voters, by machine. */
  readonly served: Readonly<
    Record<string, { state: string; revision: number; voters: Record<number, string> }>
  >;
}

const ALL = [0, 1, 2];
const SUBSETS = subsetsOf(ALL);
const HOUR_MS = 3_600_000;
const REVISIONS: Record<Backup, number> = { monday: 10, tuesday: 20 };
const NOTHING: World = { directories: [undefined, undefined, undefined], restores: 0, served: {} };

/** The clocks differ by minutes. */
const clockOf = (world: World, at: number): number =>
  Date.UTC(2027, 0) + world.restores * HOUR_MS + at * 60_000;
const keyOf = (world: World): string =>
  JSON.stringify(world, (_, value) => (typeof value === "bigint" ? Number(value) : value));
const withDirectory = (world: World, at: number, directory: Directory): World => ({
  ...world,
  directories: world.directories.with(at, directory),
});

function restored(world: World, at: number, backup: Backup): World {
  const revision = REVISIONS[backup];
  const data: RestoredData = {
    state: backup,
    stateRevision: revision,
    ticket: `${world.restores + 1}${at}`,
    written: { clusterId: BigInt(-revision), revision: revision + 1_000_000_000, tickets: [] },
    seenRevision: revision,
    chosen: undefined,
  };
  return { ...withDirectory(world, at, { data }), restores: world.restores + 1 };
}

function peerOf(world: World, at: number): RestoredPeer[] {
  const { data, run } = world.directories[at] ?? {};
  if (data === undefined) return [];
  const members = ALL.map((each) => ({
    ...{ id: BigInt(each), name: `m${each}`, peerUrls: [], isLearner: false },
    clientUrls: run?.started.includes(each) ? ["url"] : [],
  }));
  const running = run && { clusterId: run.history.clusterId, members };
  return [{ id: BigInt(at), name: `m${at}`, offer: offerOf(data, clockOf(world, at)), running }];
}

function stepped(rule: Rule, world: World, at: number, reached: readonly number[]): World {
  const directory = world.directories[at];
  if (directory === undefined || directory.run !== undefined) return world;
  const { data } = directory;
  const step = rule({
    ownId: BigInt(at),
    own: data,
    memberCount: ALL.length,
    peers: reached.filter((each) => each !== at).flatMap((each) => peerOf(world, each)),
    unixMs: clockOf(world, at),
    randomId: BigInt(data.ticket),
  });
  if (step.kind === "wait") return world;
  if (step.kind === "choose")
    return withDirectory(world, at, { data: { ...data, chosen: step.history } });
  return withDirectory(world, at, { data, run: { history: step.history, started: [] } });
}

/** These members elect a leader, commit their names and serve, if they are a quorum of one cluster. */
function served(world: World, quorum: readonly number[]): World {
  const members = quorum.flatMap((at) => {
    const { data, run } = world.directories[at] ?? {};
    return data && run ? { at, data, run } : [];
  });
  const [first] = members;
  if (first === undefined || members.length < 2) return world;
  const { clusterId, revision } = first.run.history;
  if (members.some(({ run }) => run.history.clusterId !== clusterId)) return world;
  const known = world.served[`${clusterId}`];
  const cluster = known ?? { state: first.data.state, revision, voters: {} };
  const fail = (invariant: string): never => expect.fail(`${invariant}\n${keyOf(world)}`);
  for (const { at, data, run } of members) {
    if (data.state !== cluster.state || run.history.revision !== cluster.revision)
      fail("members begin with different data");
    if ((cluster.voters[at] ?? data.ticket) !== data.ticket)
      fail("a second restore continues the history of the first");
  }
  if (!known && Object.values(world.served).some((earlier) => earlier.revision >= revision))
    fail("a second restore repeats revisions");
  const tickets = Object.fromEntries(members.map(({ at, data }) => [at, data.ticket]));
  const voters = { ...cluster.voters, ...tickets };
  const started = Object.keys(voters).map(Number);
  return members.reduce<World>(
    (next, { at, data, run }) => withDirectory(next, at, { data, run: { ...run, started } }),
    { ...world, served: { ...world.served, [`${clusterId}`]: { ...cluster, voters } } },
  );
}

/** Visits every state that can follow, with up to `restoresMax` restores in all. */
function explore(rule: Rule, start: World, restoresMax: number, visit?: (world: World) => void) {
  const seen = new Set([keyOf(start)]);
  const open = [start];
  for (let next = open.pop(); next !== undefined; next = open.pop()) {
    const world = next;
    visit?.(world);
    const backups = world.restores < restoresMax ? (["monday", "tuesday"] as const) : [];
    const following = [
      ...SUBSETS.map((subset) => served(world, subset)),
      ...SUBSETS.flatMap((subset) => subset.map((at) => stepped(rule, world, at, subset))),
      ...backups.flatMap((backup) => ALL.map((at) => restored(world, at, backup))),
    ];
    for (const each of following) {
      if (each === world || seen.has(keyOf(each))) continue;
      seen.add(keyOf(each));
      open.push(each);
    }
  }
  return seen.size;
}

/** With all members up and connected. */
function settled(from: World): World {
  let world = from;
  for (let round = 0; round < 5; round++) {
    world = ALL.reduce((next, at) => stepped(restoreStep, next, at, ALL), world);
    world = SUBSETS.reduce(served, world);
  }
  return world;
}

const restoredAt = (world: World, machines: readonly number[], backup: Backup): World =>
  machines.reduce((next, at) => restored(next, at, backup), world);
const clustersOf = ({ directories }: World) => directories.map((it) => it?.run?.history.clusterId);
const FIRST = restoredAt(NOTHING, ALL, "tuesday");

test("no restore continues or repeats an earlier one, whichever members are restored and when", () => {
  expect(explore(restoreStep, FIRST, isThorough ? 6 : 5)).toBeGreaterThan(10_000);
});

test("restored members form one cluster after any crashes and partitions", () => {
  explore(restoreStep, FIRST, 0, (world) => {
    const [first, ...others] = clustersOf(settled(world));
    expect([first !== undefined, ...others], keyOf(world)).toEqual([true, first, first]);
  });
});

test.each<Backup>(["monday", "tuesday"])(
  "a second restore of %s leaves out the third member, which joins once it is restored too",
  (backup) => {
    const before = settled(FIRST);
    const [old] = clustersOf(before);
    explore(restoreStep, restoredAt(before, [1, 2], backup), 0, (world) => {
      const [left, next, other] = clustersOf(settled(world));
      expect([left, other]).toEqual([old, next]);
      expect([undefined, old]).not.toContain(next);
      expect(clustersOf(settled(restored(settled(world), 0, backup)))).toEqual([next, next, next]);
    });
  },
);

test.each<[string, Rule, string]>([
  [
    "a member starts with the history that the restore has written",
    ({ own }) => ({ kind: "begin", history: own.written }),
    "a second restore",
  ],
  [
    "the bump is constant",
    (view) => {
      const step = restoreStep(view);
      if (step.kind !== "choose") return step;
      return { ...step, history: { ...step.history, revision: view.own.written.revision } };
    },
    "repeats revisions",
  ],
  [
    "a member adopts a history in which it has run before",
    (view) => {
      const unstarted = (peer: RestoredPeer) =>
        peer.running && {
          ...peer.running,
          members: peer.running.members.map((member) => ({ ...member, clientUrls: [] })),
        };
      const peers = view.peers.map((peer) => ({ ...peer, running: unstarted(peer) }));
      return restoreStep({ ...view, peers });
    },
    "continues the history of the first",
  ],
])("the model finds the violation when %s", (_, rule, violation) => {
  expect(() => explore(rule, FIRST, 5)).toThrow(violation);
});
