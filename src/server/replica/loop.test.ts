// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { NONE } from "../../core/raft/index.ts";
import { type LoopDependencies, type LoopOptions, ReplicaLoop } from "./loop.ts";

test.each([
  { unapplied: 2500, leader: 1n, isUnhealthy: false, isBusy: false },
  { unapplied: 2501, leader: 1n, isUnhealthy: false, isBusy: true },
  // Requests that will fail must not wait in a queue first.
  { unapplied: 2501, leader: 1n, isUnhealthy: true, isBusy: false },
  { unapplied: 2501, leader: NONE, isUnhealthy: false, isBusy: false },
])(
  "$unapplied unapplied entries, leader $leader, stalled $isUnhealthy: busy is $isBusy",
  ({ unapplied, leader, isUnhealthy, isBusy }) => {
    const replica = {
      status: { commit: 7 + unapplied, leader },
      appliedIndex: 7,
      isUnhealthy,
    };
    const loop = new ReplicaLoop({ replica } as LoopDependencies, {} as LoopOptions);
    expect(loop.isBusy).toBe(isBusy);
  },
);
