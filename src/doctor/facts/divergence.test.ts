// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import {
  HashKVResponse,
  MaintenanceService,
  ResponseHeader,
  StatusResponse,
} from "../../api/gen/etcdserverpb.ts";
import type { Client } from "../../client/index.ts";
import { compareMembers } from "./divergence.ts";

const LIMITS = { bytesMax: 100, waitMs: 1000 };
const usual = {
  index: 10,
  revision: 5,
  hash: 1 as number | undefined,
  compactRevision: -1,
  isBusy: false,
};

function member(facts: Partial<typeof usual>, at: number) {
  let { index, revision, hash, compactRevision, isBusy } = { ...usual, ...facts };
  const call = async ({ path }: { path: string }) => {
    if (path === MaintenanceService.hashKV.path) {
      if (hash === undefined) throw new Error("permission denied");
      return HashKVResponse.create({ hash, compactRevision });
    }
    const header = ResponseHeader.create({ revision });
    const raftAppliedIndex = isBusy ? index++ - 1 : index;
    return StatusResponse.create({ header, raftIndex: index, raftAppliedIndex, dbSizeInUse: 100 });
  };
  return { name: `n${at + 1}`, call: call as Client["call"] };
}

test.each<[string, Partial<typeof usual>[], string[]]>([
  ["equal members", [{}, {}, {}], []],
  ["one with another hash", [{}, { hash: 2 }, {}], ["n2"]],
  ["three hashes", [{}, { hash: 2 }, { hash: 3 }], ["n1", "n2", "n3"]],
  ["another revision at the same entry", [{}, {}, { revision: 9, hash: undefined }], ["n3"]],
  ["the same while entries are applied", [{}, {}, { revision: 9, isBusy: true }], []],
  ["one that lags", [{}, {}, { index: 9, revision: 4 }], []],
  ["one that has compacted already", [{}, {}, { hash: 2, compactRevision: 3 }], []],
])("%s", async (_, facts, diverged) => {
  expect((await compareMembers(facts.map(member), LIMITS)).diverged).toEqual(diverged);
});

test.each<[string, Partial<typeof usual>[], number?]>([
  ["", [{}, {}, {}]],
  ["no hash from n2: permission denied", [{}, { hash: undefined }, {}]],
  [
    "the members differ in version or last compaction, so their hashes do too",
    [{}, { compactRevision: 3 }],
  ],
  ["the stores are too large", [{}, {}], 99],
  ["fewer than two members respond", [{}]],
])("a comparison says what it has left out: %j", async (problem, facts, bytesMax = 100) => {
  const comparison = await compareMembers(facts.map(member), { ...LIMITS, bytesMax });
  expect(comparison).toEqual({ diverged: [], problem });
});
