// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// The invariants of ADR 27: for three members in every reachable state, for five by seed.

import { describe, expect, test } from "vitest";
import * as real from "../../../src/core/startup/index.ts";
import { SeededRandom } from "../../support/harness/seeded-random.ts";
import { isThorough } from "../../support/harness/thorough.ts";
import { checkStrangers } from "./actions.ts";
import { exploreAll, exploreRandomly } from "./explore.ts";
import {
  afterFaults,
  type DiskKind,
  faultKinds,
  firstStart,
  operatorKinds,
  triples,
} from "./scenarios.ts";
import type { Rules, World } from "./world.ts";

const allKinds = [...faultKinds, ...operatorKinds];
const SEEDS = isThorough ? 5000 : 300;
const STEPS = 80;

function explore(rules: Rules, all: Iterable<readonly DiskKind[]>, faults = 0): number {
  return exploreAll(
    rules,
    [...all].flatMap((kinds) => afterFaults(rules, kinds, faults) ?? []),
  );
}

/** The first machine has the volume of the second, whose own disk is in any state. */
function exploreWrongVolume(rules: Rules): number {
  const starts = (["empty", "without WAL", "rolled back"] as const).flatMap(
    (kind) => afterFaults(rules, ["of the next machine", kind, "intact"], 0) ?? [],
  );
  return exploreAll(rules, starts, false);
}

function exploreStrangers(rules: Rules): number {
  const start = afterFaults(rules, ["intact", "intact", "empty"], 0) as World;
  return exploreAll(rules, [start], false, checkStrangers);
}

describe("three members", () => {
  test("with a volume at the wrong machine", () => {
    expect(exploreWrongVolume(real)).toBeGreaterThanOrEqual(3);
  });

  test("with a stranger at a member's URL, at any step of a rejoin", () => {
    expect(exploreStrangers(real)).toBeGreaterThan(10);
  });

  test("with any disks", () => {
    expect(explore(real, triples(allKinds))).toBeGreaterThan(10_000);
  });

  test("with a further disk fault at any step of a rejoin", () => {
    const hasQuorum = (kinds: readonly DiskKind[]): boolean =>
      kinds.filter((kind) => kind === "intact" || kind === "lagging").length >= 2;
    const some: DiskKind[][] = [["intact", "intact", "empty"]];
    const all = isThorough ? [...triples(faultKinds)].filter(hasQuorum) : some;
    expect(explore(real, all, 1)).toBeGreaterThan(500);
  });

  test("at a first start", () => {
    expect(exploreAll(real, [firstStart(3, isThorough ? 1 : 0)])).toBeGreaterThan(100);
  });
});

test("five members with any disks and up to three further faults", () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const random = new SeededRandom(seed);
    const pool = seed % 2 === 0 ? allKinds : faultKinds;
    const kinds = Array.from({ length: 5 }, () =>
      random.chance(50) ? "intact" : (pool[random.intBelow(pool.length)] as DiskKind),
    );
    const world = seed % 10 === 0 ? firstStart(5, 2) : afterFaults(real, kinds, 3);
    if (world === undefined) continue;
    const run = () => exploreRandomly(real, { ...world, writesLeft: 3 }, random, STEPS);
    expect(run, `seed ${seed}`).not.toThrow();
  }
});

describe("the model finds the violation when", () => {
  const withStep = (startupStep: Rules["startupStep"]): Rules => ({ ...real, startupStep });

  test.each([
    ["memberId", exploreWrongVolume, "removes a member that runs"],
    ["connectedIds", exploreStrangers, "takes the place of a member that runs"],
    ["hasSameToken", exploreStrangers, "enters another cluster"],
  ])("peers do not report %s", (field, exploreWith, violation) => {
    const rules = withStep((view) => {
      const peers = view.peers.map((peer) => ({ ...peer, [field]: undefined }));
      return real.startupStep({ ...view, peers });
    });
    expect(() => exploreWith(rules)).toThrow(violation);
  });

  test("an empty member bootstraps because nobody responds", () => {
    const rules = withStep((view) =>
      view.local.state === "empty" && view.peers.every(({ kind }) => kind === "silent")
        ? { kind: "bootstrap", clusterId: 1n }
        : real.startupStep(view),
    );
    const start = afterFaults(rules, ["intact", "lagging", "empty"], 0) as World;
    expect(() => exploreAll(rules, [start], false)).toThrow("without committed entries");
  });

  test("a silent peer counts as empty", () => {
    const rules = withStep((view) => {
      const peers = view.peers.map((peer) =>
        peer.kind === "silent" ? { ...peer, kind: "empty" as const } : peer,
      );
      return real.startupStep({ ...view, peers });
    });
    expect(() => explore(rules, [["empty", "empty", "recovered"]])).toThrow(
      "bootstraps next to data",
    );
  });

  test("a restored peer counts as unused", () => {
    const rules = withStep((view) =>
      real.startupStep({ ...view, peers: view.peers.map((peer) => ({ ...peer, isUnused: true })) }),
    );
    // Without the second safeguard, which etcd members lack.
    const unguarded = { ...rules, isSameFingerprint: () => true };
    expect(() => explore(unguarded, [["restored", "restored", "empty"]])).toThrow(
      "different histories",
    );
  });

  test("the cluster ID of a restore ignores the snapshot", () => {
    const rules: Rules = { ...real, restoredClusterId: (etcdId) => etcdId };
    expect(() => explore(rules, [["restored", "restored from another backup", "empty"]])).toThrow(
      "different histories",
    );
  });

  test("members do not compare their fingerprints", () => {
    const rules: Rules = { ...real, isSameFingerprint: () => true };
    expect(() =>
      explore(rules, [["intact", "restored by etcdutl", "restored by etcdutl"]]),
    ).toThrow("different histories");
  });

  test("a volume that returns after a rejoin is resumed", () => {
    const rules = withStep((view) =>
      view.local.state === "intact" ? { kind: "resume" } : real.startupStep(view),
    );
    expect(() => explore(rules, [["intact", "intact", "unmounted"]])).toThrow(
      "does not become healthy",
    );
  });
});
