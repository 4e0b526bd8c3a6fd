// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { SimDisk } from "../../../test/support/harness/sim-disk.ts";
import { silentLogger } from "../../base/contracts/logger.ts";
import { type Backend, openMemoryBackend } from "../../core/backend/index.ts";
import { MemoryDisk } from "../../core/backend/memory.ts";
import { EMPTY_CONF_STATE, type Entry } from "../../core/raft/index.ts";
import { dataPaths } from "./data-dir.ts";
import { foundMember, type MemberState } from "./member-state.ts";
import { reopenMember } from "./testing/reopen-member.ts";

const PATHS = dataPaths("/d", undefined);
const FOUNDING = {
  members: [{ name: "m", peerUrls: ["http://127.0.0.1:2380"] }],
  name: "m",
  token: "t",
  wal: { segmentBytes: 4096 },
};
const CONF_STATE = { ...EMPTY_CONF_STATE, voters: [7n] };

class World {
  readonly disk = new SimDisk();
  backend: Backend = openMemoryBackend(new MemoryDisk());

  constructor() {
    this.disk.makeDirectory(PATHS.member);
  }

  found(): MemberState {
    return foundMember(this.disk, PATHS, this.backend, FOUNDING);
  }

  /** A closed log with entries up to `last`, of which `commit` are known to be committed. */
  write(last: number, commit: number, snapshot?: number): void {
    const { wal } = this.found();
    const entry = (index: number): Entry => ({ type: 0, term: 1, index, data: new Uint8Array() });
    wal.append(
      { term: 1, vote: 0n, commit },
      Array.from({ length: last - 1 }, (_, at) => entry(at + 2)),
    );
    if (snapshot !== undefined) wal.saveSnapshot(snapshot, 1, CONF_STATE);
    wal.close();
  }

  reopen(): MemberState {
    return reopenMember(this.disk, PATHS, this.backend, silentLogger, FOUNDING);
  }
}

test("a founded member has its conf change in the WAL, committed and durable", () => {
  const world = new World();
  const { identity, storage, appliedIndex } = world.found();
  expect([storage.firstIndex(), storage.lastIndex(), appliedIndex]).toEqual([1, 1, 0]);
  world.disk.crash({ seed: 1 });
  const again = world.reopen();
  expect(again.identity).toEqual(identity);
  expect(again.storage.initialState().hardState).toMatchObject({ term: 1, commit: 1 });
});

test("founding beside a store that has applied something is refused", () => {
  const world = new World();
  world.backend.setConsistentIndex(5, 1);
  expect(() => world.found()).toThrow("has a store, but there is no WAL in /d/member/wal");
  expect(world.disk.list(PATHS.wal)).toEqual([]);
});

test("a new log does not take the place of other files, nor of a mounted file system", () => {
  const world = new World();
  world.disk.fail({ operation: "rename", code: "EIO" });
  expect(() => world.found()).toThrow(
    "cannot replace /d/member/wal by the new WAL (EIO); set --wal-dir to a subdirectory of it",
  );
  world.disk.placeFile(`${PATHS.wal}/notes`, Uint8Array.of(1));
  expect(() => world.found()).toThrow(
    "/d/member/wal has no WAL, but other files (notes); set --wal-dir to an empty or new directory",
  );
  expect(world.disk.list(PATHS.wal)).toEqual(["notes"]);
  world.disk.removeFile(`${PATHS.wal}/notes`);
  expect(world.found().appliedIndex).toBe(0);
});

test("the commit index never lies behind what the store has applied", () => {
  const world = new World();
  world.write(9, 3);
  world.backend.setConsistentIndex(6, 1);
  const state = world.reopen();
  expect(state.appliedIndex).toBe(6);
  expect(state.storage.initialState().hardState.commit).toBe(6);
  expect(state.storage.lastIndex()).toBe(9);
});

test("a member with a snapshot starts from it", () => {
  const world = new World();
  world.write(9, 9, 5);
  world.backend.setConsistentIndex(7, 1);
  const state = world.reopen();
  expect([state.snapshotIndex, state.storage.firstIndex(), state.appliedIndex]).toEqual([5, 6, 7]);
});

test("a WAL that ends before what it says to be committed is refused", () => {
  const world = new World();
  world.write(5, 9);
  world.backend.setConsistentIndex(5, 1);
  expect(() => world.reopen()).toThrow(
    "the WAL in /d/member/wal has committed entry 9, but ends at entry 5; its end was lost",
  );
});

test("a store of a later storage version is refused, and the WAL is not touched", () => {
  const world = new World();
  world.write(9, 9);
  world.backend.setConsistentIndex(9, 1);
  world.backend.put("meta", Buffer.from("storageVersion"), Buffer.from("3.9.0"));
  expect(() => world.reopen()).toThrow(
    'the store /d/member/snap/store.lmdb has storage version 3.9.0: version "3.9.0" is not ' +
      "supported; start the etcd version that wrote it, or migrate it to an older version",
  );
});

test("a member of a cluster with a later version is refused", () => {
  const world = new World();
  world.write(9, 9);
  world.backend.setConsistentIndex(9, 1);
  world.backend.put("cluster", Buffer.from("clusterVersion"), Buffer.from("3.8.0"));
  expect(() => world.reopen()).toThrow(
    "the store /d/member/snap/store.lmdb: invalid downgrade; server version is lower than " +
      "determined cluster version: the cluster version is 3.8.0, but this member runs 3.7.0",
  );
});

test.each([
  [
    "a store that ends before the WAL begins",
    4,
    5,
    /ends at entry 4, but the WAL .* after entry 5/,
  ],
  [
    "a store beyond the end of the WAL",
    10,
    undefined,
    /applied entry 10, but the WAL .* at entry 9/,
  ],
])("%s is refused, and the WAL can be opened again", (_, applied, snapshot, text) => {
  const world = new World();
  world.write(9, 9, snapshot);
  world.backend.setConsistentIndex(applied, 1);
  expect(() => world.reopen()).toThrow(text);
  world.backend = openMemoryBackend(new MemoryDisk());
  world.backend.setConsistentIndex(9, 1);
  expect(world.reopen().appliedIndex).toBe(9);
});
