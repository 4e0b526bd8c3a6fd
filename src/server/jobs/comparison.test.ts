// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { ManualTimers } from "../../../test/support/harness/manual-timers.ts";
import { silentLogger } from "../../base/contracts/logger.ts";
import type { StoredHash } from "../../core/mvcc/index.ts";
import type { PositionReport } from "../../core/startup/index.ts";
import { type ComparedMember, Comparison, type ComparisonOptions } from "./comparison.ts";

const POSITION = { index: 40, term: 3, revision: 9 };
const stored = (hash: number): StoredHash => ({
  kind: "hash",
  hash,
  compactRevision: 5,
  hashRevision: 9,
  currentRevision: 9,
});

/** A peer that is down has no hash. This member has the hash 1, and the samples 1. */
interface Peer extends Partial<PositionReport> {
  hash?: number | undefined;
  readonly isOtherVersion?: boolean;
}

function compared(
  peers: readonly Peer[],
  member: Partial<ComparedMember> = {},
  options: Partial<ComparisonOptions> = {},
) {
  const timers = new ManualTimers();
  const seen = { verdicts: [] as string[], hashRequests: 0, alarms: [] as bigint[], otherLogs: 0 };
  const comparison = new Comparison({
    member: {
      id: 1n,
      isLeader: () => false,
      judgesItself: () => true,
      uncompared: () => undefined,
      position: () => POSITION,
      sampleAt: () => ({ entry: 1, write: 1 }),
      currentHash: async () => stored(1),
      compactionHashes: () => [],
      ...member,
    },
    peers: () =>
      peers.map((peer, at) => ({
        id: BigInt(at + 2),
        isVoter: true,
        position: async () =>
          peer.hash === undefined || peer.isOtherVersion
            ? undefined
            : { ...POSITION, isLeader: false, isServing: false, isContradicted: false, ...peer },
        isAlike: async () => peer.hash !== undefined && !peer.isOtherVersion,
        hash: async () => {
          seen.hashRequests++;
          return peer.hash === undefined ? undefined : stored(peer.hash);
        },
      })),
    judged: ({ verdict, isOfHashes }) =>
      void seen.verdicts.push(`${verdict} by ${isOfHashes ? "hash" : "position"}`),
    hasOtherLog: () => void seen.otherLogs++,
    raise: (id) => void seen.alarms.push(id),
    roundMs: 0,
    alarmsAtCompactions: false,
    currentMs: 0,
    clock: timers.clock,
    timers,
    logger: silentLogger,
    ...options,
  });
  const rounds = async (count: number): Promise<void> => {
    for (let round = 0; round < count; round++) await comparison.round();
  };
  return { comparison, seen, rounds, timers };
}

const COMPACTED = { compactionHashes: () => [stored(1)] };

test("a member that lacks writes is contradicted without a compaction, and without a hash", async () => {
  const { seen, rounds } = compared([
    { hash: 1, revision: 11 },
    { hash: 1, revision: 11 },
  ]);
  await rounds(1);
  expect(seen).toMatchObject({ verdicts: ["contradicted by position"], hashRequests: 0 });
});

test.each<[string, Peer[], string, number]>([
  ["equal peers", [{ hash: 1 }, { hash: 1 }], "confirmed", 2],
  ["a majority that differs", [{ hash: 2 }, { hash: 2 }], "contradicted", 6],
  ["one that differs and one that is down", [{ hash: 2 }, {}], "disputed", 3],
  ["one that knows that it is wrong", [{ hash: 2, isContradicted: true }, {}], "unknown", 0],
  ["one with another log", [{ hash: 2, entry: 2 }, {}], "unknown", 0],
  ["other versions", [1, 2].map(() => ({ hash: 2, isOtherVersion: true })), "unknown", 0],
])("a compaction's hash beside %s", async (_name, peers, verdict, hashRequests) => {
  const { seen, rounds } = compared(peers, COMPACTED);
  await rounds(5);
  expect([seen.verdicts[1], seen.hashRequests]).toEqual([`${verdict} by hash`, hashRequests]);
  expect([seen.alarms, seen.otherLogs]).toEqual([[], 0]);
});

test("one request for each hash serves the alarm and the member's own verdict", async () => {
  const leader = { ...COMPACTED, isLeader: () => true };
  const { seen, rounds } = compared([{ hash: 1 }, { hash: 2 }], leader, {
    alarmsAtCompactions: true,
  });
  await rounds(1);
  expect(seen).toMatchObject({ alarms: [3n], hashRequests: 2 });
  expect(seen.verdicts.at(-1)).toBe("confirmed by hash");
});

test("a dispute reads the stores again only after a pause, or when another member returns", async () => {
  const missing: Peer = {};
  const { seen, rounds, timers } = compared([{ hash: 2 }, missing], {
    uncompared: () => "disputed",
  });
  await rounds(3);
  expect(seen.hashRequests).toBe(1);
  timers.advance(2000);
  await rounds(3);
  expect(seen.hashRequests).toBe(2);
  missing.hash = 1;
  await rounds(1);
  expect(seen.verdicts.at(-1)).toBe("confirmed by hash");
});

test("a returning member ends a dispute although nothing was written since the compaction", async () => {
  const missing: Peer = {};
  const { seen, rounds } = compared([{ hash: 2 }, missing], {
    ...COMPACTED,
    uncompared: () => "disputed",
    currentHash: async () => ({ ...stored(7), compactRevision: 9 }),
  });
  await rounds(5);
  missing.hash = 1;
  await rounds(1);
  expect(seen.verdicts.at(-1)).toBe("confirmed by hash");
});

test("an equal hash of fewer writes ends no dispute", async () => {
  const { seen, rounds } = compared([{ hash: 1, revision: 11 }, {}], {
    uncompared: () => "disputed",
  });
  await rounds(1);
  expect(seen.verdicts).toEqual(["disputed by position", "disputed by hash"]);
});

test("a leader with another log is found also after Raft has appended to it", async () => {
  const leader: Peer = { isLeader: true, isServing: true, index: 60, entry: 2 };
  let index = 40;
  const { comparison, seen } = compared([leader, {}], {
    position: () => ({ ...POSITION, index }),
    sampleAt: (point) => ({ entry: point.index > 40 ? 2 : 1 }),
  });
  await comparison.compareStart();
  [leader.hash, index] = [2, 60];
  await comparison.round();
  expect([seen.otherLogs, comparison.hasFoundCluster]).toEqual([1, false]);
});

test.each([
  [1, { otherLogs: 0, verdicts: ["contradicted by position"] }],
  [undefined, { otherLogs: 1, verdicts: [] }],
])(
  "a starting member with other keys takes part only if the entry %s is shared",
  async (entry, result) => {
    const peer = { hash: 1, write: 2, entry };
    const { comparison, seen } = compared([peer, { ...peer, isLeader: true }]);
    await comparison.compareStart();
    expect(seen).toMatchObject(result);
  },
);
