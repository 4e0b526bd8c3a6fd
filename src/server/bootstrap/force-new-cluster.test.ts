// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { SimDisk } from "../../../test/support/harness/sim-disk.ts";
import { EMPTY_BYTES } from "../../base/bytes.ts";
import { silentLogger } from "../../base/contracts/logger.ts";
import { openMemoryBackend } from "../../core/backend/index.ts";
import { MemoryDisk } from "../../core/backend/memory.ts";
import {
  decodeConfChange,
  type Entry,
  EntryType,
  encodeConfChange,
  encoded,
} from "../../core/raft/index.ts";
import { confChangeOf, memberChangeOf } from "../../core/replica/index.ts";
import { decodeMetadata } from "../../member/index.ts";
import { dataPaths } from "./data-dir.ts";
import { forceNewCluster, rejectIfQuorumRuns } from "./force-new-cluster.ts";
import { foundMember, logStart, type OpenedLog, openLog } from "./member-state.ts";

const PATHS = dataPaths("/d", undefined);
const members = ["a", "b", "c"].map((name) => ({ name, peerUrls: [`http://${name}:2380`] }));
const LAST = 9;

/** Three founding members, then entries of which those up to `commit` are known to be committed. */
function openLogOfThree(disk: SimDisk, commit: number, more?: (own: bigint) => Entry): OpenedLog {
  disk.makeDirectory(PATHS.member);
  const founding = { members, name: "a", token: "t" };
  const { wal, identity } = foundMember(disk, PATHS, openMemoryBackend(new MemoryDisk()), founding);
  const entry = (index: number): Entry => ({ type: 0, term: 4, index, data: EMPTY_BYTES });
  const entries = Array.from({ length: LAST - 3 }, (_, at) => entry(at + 4));
  if (more !== undefined) entries.push(more(identity.memberId));
  wal.append({ term: 4, vote: 0n, commit }, entries);
  wal.close();
  return reopened(disk, 0);
}

function reopened(disk: SimDisk, consistentIndex: number): OpenedLog {
  const place = { start: logStart(disk, PATHS), consistentIndex };
  return openLog(disk, PATHS, place, silentLogger);
}

test("the removal of the others follows the last entry, and is durable", () => {
  const disk = new SimDisk();
  const log = openLogOfThree(disk, 6);
  const forced = forceNewCluster(log, openMemoryBackend(), silentLogger);
  const changes = forced.entries.slice(LAST).map(({ type, index, term, data }) => {
    expect(type).toBe(EntryType.confChange);
    return { index, term, kind: memberChangeOf(decodeConfChange(data)).kind };
  });
  expect(changes).toEqual([
    { index: 10, term: 4, kind: "remove" },
    { index: 11, term: 4, kind: "remove" },
  ]);
  expect(forced.hardState.commit).toBe(11);
  log.wal.close();
  disk.crash({ seed: 1 });
  const again = reopened(disk, 0);
  const texts = (entries: readonly Entry[]): string[] =>
    entries.map(({ index, data }) => `${index} ${Buffer.from(data).toString("hex")}`);
  expect(texts(again.entries)).toEqual(texts(forced.entries));
  expect(again.hardState).toEqual(forced.hardState);
});

test("a member that its store does not know is refused, and its WAL stays", () => {
  const backend = openMemoryBackend();
  const log = openLogOfThree(new SimDisk(), 3);
  backend.setConsistentIndex(8, 4);
  expect(() => forceNewCluster(log, backend, silentLogger)).toThrow("is not part of its cluster");
  expect(log.entries).toHaveLength(LAST);
});

const removal = (id: bigint): Entry => {
  const data = encoded(encodeConfChange, confChangeOf(0n, { kind: "remove", id }));
  return { type: EntryType.confChange, term: 4, index: LAST + 1, data };
};

test.for<[string, ((own: bigint) => Entry) | undefined]>([
  ["the end of the WAL", undefined],
  ["the member's own removal", removal],
  ["an entry whose term is not stored", () => ({ ...removal(1n), term: 5 })],
])("uncommitted entries stay up to %s", ([, more]) => {
  const log = openLogOfThree(new SimDisk(), 6, more);
  const { entries, hardState } = forceNewCluster(log, openMemoryBackend(), silentLogger);
  expect(entries.slice(0, LAST)).toEqual(log.entries.slice(0, LAST));
  expect([entries.length, hardState.commit]).toEqual([LAST + 2, LAST + 2]);
});

test.for([
  { own: ["b", "c"], foreign: [], isRefused: true },
  { own: ["b"], foreign: [], isRefused: true },
  { own: [], foreign: [], isRefused: false },
  { own: ["a"], foreign: ["b", "c"], isRefused: false },
])("with $own in its cluster and $foreign in another, refused: $isRefused", async (running) => {
  const log = openLogOfThree(new SimDisk(), LAST);
  const { clusterId } = decodeMetadata(log.metadata);
  const check = rejectIfQuorumRuns(log, openMemoryBackend(), async ([url = ""]) => {
    const { hostname } = new URL(url);
    if (running.own.some((name) => name === hostname)) return clusterId;
    return running.foreign.some((name) => name === hostname) ? clusterId + 1n : undefined;
  });
  if (running.isRefused) await expect(check).rejects.toThrow("etcdx util recover --force");
  else await expect(check).resolves.toBeUndefined();
});
