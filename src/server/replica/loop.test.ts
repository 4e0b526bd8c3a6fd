// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { NONE } from "../../core/raft/index.ts";
import {
  type LoopCallbacks,
  type LoopDependencies,
  type LoopOptions,
  ReplicaLoop,
} from "./loop.ts";
import type { PreparedRequest, ProposalWaiter, WaitingProposal } from "./replica-handle.ts";

test.each([
  { unapplied: 2500, leader: 1n, isUnhealthy: false, isBusy: false },
  { unapplied: 2501, leader: 1n, isUnhealthy: false, isBusy: true },
  { unapplied: 2501, leader: 1n, isUnhealthy: true, runsAhead: true, isBusy: true },
  // Requests that will fail must not wait in a queue first.
  { unapplied: 2501, leader: 1n, isUnhealthy: true, isBusy: false },
  { unapplied: 2501, leader: NONE, isUnhealthy: false, isBusy: false },
])(
  "$unapplied unapplied entries, leader $leader, stalled $isUnhealthy: busy is $isBusy",
  ({ unapplied, leader, isUnhealthy, runsAhead = false, isBusy }) => {
    const replica = {
      status: { commit: 7 + unapplied, leader },
      appliedIndex: 7,
      isUnhealthy,
      runsAhead,
    };
    const loop = new ReplicaLoop({ replica } as LoopDependencies, {} as LoopOptions);
    expect(loop.isBusy).toBe(isBusy);
  },
);

test.each([
  { name: "the first leader", leaders: [NONE, 2n], terms: [1, 2], isReelection: false },
  { name: "a leader that returns", leaders: [2n, NONE, 2n], terms: [2, 2, 2], isReelection: false },
  { name: "an election that is open", leaders: [2n, NONE], terms: [2, 3], isReelection: false },
  { name: "another leader", leaders: [2n, NONE, 3n], terms: [2, 3, 3], isReelection: true },
  { name: "the same leader in a later term", leaders: [2n, 2n], terms: [2, 3], isReelection: true },
])("$name is a reelection: $isReelection", async ({ leaders, terms, isReelection }) => {
  const status = { id: 1n, leader: NONE, term: 0 };
  const dependencies = {
    replica: { status, advance: () => [] },
    clock: { monotonicMs: () => 0 },
    timers: { soon: (turn: () => void) => turn(), every: () => () => {} },
    logger: { log: () => {} },
  };
  const loop = new ReplicaLoop(dependencies as unknown as LoopDependencies, {} as LoopOptions);
  loop.start({ log: { flush: () => false }, turned: () => {} } as LoopCallbacks);
  const { reelection } = loop;
  for (const [at, leader] of leaders.entries()) {
    Object.assign(status, { leader, term: terms[at] });
    loop.wake();
  }
  expect((await Promise.race([reelection, "pending"])) !== "pending").toBe(isReelection);
});

test("proposals of an earlier term do not make a member busy, before or after their timeout", () => {
  const status = { id: 1n, leader: 2n, term: 2, commit: 0 };
  const proposals: WaitingProposal[] = [];
  const effects: unknown[] = [];
  const propose = (proposal: WaitingProposal) => proposals.push(proposal) && "accepted";
  const dependencies = {
    replica: { status, appliedIndex: 0, propose, advance: () => effects.splice(0) },
    clock: { monotonicMs: () => 0 },
    timers: { soon: (turn: () => void) => turn(), every: () => () => {} },
    logger: { log: () => {} },
    proposed: () => {},
  };
  const loop = new ReplicaLoop(dependencies as unknown as LoopDependencies, {} as LoopOptions);
  loop.start({ log: { flush: () => false }, turned: () => {} } as LoopCallbacks);
  const write = (): void => {
    const large = { data: new Uint8Array(4_096_000), request: { kind: "put" } };
    loop.propose(large as PreparedRequest, { unserved: () => {} } as unknown as ProposalWaiter);
  };
  const failOldest = (): void => {
    const outcome = { kind: "unserved", reason: "dropped" };
    effects.push({ kind: "answer", answers: [{ proposal: proposals.shift(), outcome }] });
    loop.wake();
  };
  const elect = (): void => {
    Object.assign(status, { leader: 3n, term: 3 });
    loop.wake();
  };
  const busyAfter = [write, elect, write, failOldest, failOldest].map((step) => {
    step();
    return loop.isBusy;
  });
  expect(busyAfter).toEqual([true, false, true, true, false]);
});

test("a leader's heartbeat is late after a pause, but not because its timer drifts", () => {
  const status = { id: 1n, leader: 1n, term: 2 };
  const time = { nowMs: 0, onTimer: () => {}, ticks: 0 };
  const dependencies = {
    replica: {
      status,
      confState: { voters: [1n, 2n, 3n] },
      advance: () => [],
      tick: () => time.ticks++,
    },
    clock: { monotonicMs: () => time.nowMs },
    timers: {
      soon: () => {},
      every: (_ms: number, run: () => void) => Object.assign(time, { onTimer: run }),
    },
    logger: { log: () => {} },
  };
  const loop = new ReplicaLoop(
    dependencies as unknown as LoopDependencies,
    { tickMs: 100 } as LoopOptions,
  );
  loop.start({ waits: () => undefined } as unknown as LoopCallbacks);
  const fire = (afterMs: number): void => {
    time.nowMs += afterMs;
    time.onTimer();
  };
  for (let count = 0; count < 1000; count++) fire(100.75);
  expect([loop.lateHeartbeats, time.ticks]).toEqual([0, 1007]);
  fire(201);
  expect(loop.lateHeartbeats).toBe(1);
});
