// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { describe, expect, test } from "vitest";
import { MessageType } from "../../../src/core/raft/index.ts";
import { isRedirecting, type RedirectReason } from "../../../src/core/replica/index.ts";
import type { Machine } from "../machine.ts";
import { type Cluster, story } from "../story.ts";

/** Writes at all members for a time. Returns those that have redirected, each with its last reason. */
async function redirectsWithin(cluster: Cluster, ms: number): Promise<Record<string, string>> {
  const reasons: Record<string, string> = {};
  for (let passedMs = 0; passedMs < ms; passedMs += 100) {
    for (const machine of cluster.machines) cluster.write(machine, "k", "v");
    await cluster.run(100);
    for (const { name, member } of cluster.machines) {
      const state = member?.replica.servingState ?? "serving";
      if (isRedirecting(state)) reasons[name] = state;
    }
  }
  return reasons;
}

function stall({ world }: Cluster, machine: Machine, eachMs = 8000): void {
  machine.stallMs = eachMs;
  machine.stallEndMs = world.schedule.nowMs + 8000;
}

/** The simulator has no quota. */
type SimulatedReason = Exclude<RedirectReason, "compacting">;

const FAULTS: Record<SimulatedReason, (cluster: Cluster, machine: Machine) => unknown> = {
  stalled: stall,
  isolated: (cluster, machine) => cluster.cut(machine),
  unreachable: (cluster, { id }) => cluster.keep(({ from }) => from === id),
  lagging: (cluster, { id }) =>
    cluster.keep(({ to, type }) => to === id && type === MessageType.MsgApp),
};

describe.each([3, 5])("%i members", (size) => {
  test.each([
    ["follower", "stalled", 1300],
    ["leader", "stalled", 1300],
    ["follower", "isolated", 2300],
    ["leader", "isolated", 2300],
    ["follower", "unreachable", 1300],
    // The others must elect a leader first, and their votes can split.
    ["leader", "unreachable", 5000],
    ["follower", "lagging", 2100],
  ] as const)("only the %s that is %s redirects, within %i ms", (role, reason, withinMs) =>
    story(size, async (cluster) => {
      const faulty = await cluster[role]();
      await cluster.run(1500);
      FAULTS[reason](cluster, faulty);
      expect(await redirectsWithin(cluster, withinMs)).toEqual({ [faulty.name]: reason });
      for (let tick = 0; tick < 30; tick++)
        expect(await redirectsWithin(cluster, 100)).toEqual({ [faulty.name]: reason });
    }),
  );

  test.each(["kill", "power"] as const)("no member redirects in an election (%s)", (how) =>
    story(size, async (cluster) => {
      for (let round = 0; round < 2; round++) {
        (await cluster.leader()).crash(how, 2500);
        expect(await redirectsWithin(cluster, 4000)).toEqual({});
      }
    }),
  );

  test.each([1200, 8000])("no member redirects if all syncs take %i ms", (eachMs) =>
    story(size, async (cluster) => {
      await cluster.put("a", "1");
      for (const machine of cluster.machines) stall(cluster, machine, eachMs);
      expect(await redirectsWithin(cluster, 10_000)).toEqual({});
    }),
  );
});

test("two of five members that reach only each other both redirect", () =>
  story(5, async (cluster) => {
    const minority = [await cluster.leader(), await cluster.follower()];
    await cluster.run(500);
    cluster.cut(...minority);
    const expected = Object.fromEntries(minority.map(({ name }) => [name, "isolated"]));
    expect(await redirectsWithin(cluster, 4500)).toEqual(expected);
  }));

test("a stalled follower that the quorum needs does not redirect", () =>
  story(3, async (cluster) => {
    cluster.stop(await cluster.follower());
    await cluster.run(1500);
    stall(cluster, await cluster.follower());
    expect(await redirectsWithin(cluster, 6000)).toEqual({});
  }));
