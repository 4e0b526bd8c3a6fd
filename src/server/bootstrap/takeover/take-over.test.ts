// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import {
  copyFileSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  truncateSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { tempDir } from "../../../../test/support/harness/temp-dir.ts";
import { silentLogger } from "../../../base/contracts/logger.ts";
import { WireWriter } from "../../../base/wire-writer.ts";
import { openLmdbBackend } from "../../../core/backend/index.ts";
import { BoltReader } from "../../../core/bolt/index.ts";
import { type BucketEdit, copyDatabase, writeDatabase } from "../../../core/etcd-db/index.ts";
import { ClusterMembership } from "../../../core/membership/index.ts";
import { MvccStore } from "../../../core/mvcc/index.ts";
import { decodeSnapFile, encodeSnapFile } from "../../../core/snap/format.ts";
import { Wal } from "../../../core/wal/index.ts";
import { NodeDisk } from "../../../platform/node-disk.ts";
import { systemClock } from "../../../platform/system-clock.ts";
import { type DataPaths, dataPaths } from "../data-dir.ts";
import { isGoDataDirectory, takeOverGoDirectory } from "./index.ts";

const disk = new NodeDisk();
const fixtures = new URL("../../../../test/support/fixtures/etcd-3.4.23/", import.meta.url)
  .pathname;
const outside = { clock: systemClock, logger: silentLogger };
const utf8 = new TextEncoder();

/** A data directory of etcd 3.4.23 with an edited database, and its previous state. */
function goDirectory(edits: Record<string, Record<string, string>> = {}): DataPaths {
  const paths = dataPaths(tempDir(), undefined);
  for (const part of ["wal", "snap"]) {
    mkdirSync(join(paths.member, part), { recursive: true });
    for (const name of readdirSync(join(fixtures, "member", part))) {
      copyFileSync(join(fixtures, "member", part, name), join(paths.member, part, name));
    }
  }
  const source = disk.open(join(fixtures, "snapshot.db"), "read");
  const target = disk.open(join(paths.snap, "db"), "create", 0o600);
  const edit = (puts: Record<string, string>): BucketEdit => ({
    puts: Object.entries(puts).map(([key, value]) => ({
      key: utf8.encode(key),
      value: utf8.encode(value),
    })),
  });
  writeDatabase(target, (writer) =>
    copyDatabase(
      new BoltReader(source),
      writer,
      new Map([
        ["auth", edit({ authEnabled: "\0" })],
        ...Object.entries(edits).map(([name, puts]) => [name, edit(puts)] as const),
      ]),
    ),
  );
  source.close();
  target.close();
  return paths;
}

function filesIn(paths: DataPaths): Map<string, string> {
  const names = readdirSync(paths.snap).filter((name) => !name.startsWith("store"));
  return new Map(names.map((name) => [name, readFileSync(join(paths.snap, name)).toString("hex")]));
}

test("the database of etcd 3.4.23 becomes a store with the same hash, members and place", async () => {
  const paths = goDirectory();
  expect(isGoDataDirectory(disk, paths)).toBe(true);
  await takeOverGoDirectory(disk, paths, outside);
  expect(isGoDataDirectory(disk, paths)).toBe(false);
  expect(readdirSync(paths.snap)).toContain("db.imported");
  const expected: { mvcc: { hashkv: { revision: number; hash: number }[] } } = JSON.parse(
    readFileSync(join(fixtures, "expected.json"), "utf8"),
  );
  const backend = await openLmdbBackend(paths.store);
  try {
    expect(backend.boundary).toEqual({ consistentIndex: 27, term: 2 });
    const store = new MvccStore(backend);
    for (const { revision, hash } of expected.mvcc.hashkv) {
      const job = store.hashByRevision(revision);
      if (!("step" in job)) throw new Error(`no hash at ${revision}`);
      let step = job.step(1000);
      while (!step.done) step = job.step(1000);
      expect(step.result).toMatchObject({ hash });
    }
    const membership = new ClusterMembership(backend);
    expect(membership.members().map(({ name }) => name)).toEqual(["s1"]);
    expect(membership.clusterVersion).toBe("3.4.0");
  } finally {
    await backend.close();
  }
});

test("a second start sets aside what a crash or Go etcd left there, and says so", async () => {
  const paths = goDirectory();
  const database = join(paths.snap, "db");
  copyFileSync(database, `${database}.copy`);
  await takeOverGoDirectory(disk, paths, outside);
  // As if the process had died before the database was renamed.
  copyFileSync(`${database}.copy`, database);
  const log = vi.fn();
  await takeOverGoDirectory(disk, paths, { ...outside, logger: { ...outside.logger, log } });
  const fields = expect.objectContaining({ path: `${database}.imported-2` });
  expect(log).toHaveBeenCalledWith("warn", expect.any(String), expect.any(String), fields);
  expect(readdirSync(paths.snap)).toEqual(
    expect.arrayContaining(["db.imported", "db.imported-2", "store.lmdb"]),
  );
});

/** A disk that refuses all changes: a refusal must come before any of them. */
class SettledDisk extends NodeDisk {
  override makeDirectory(path: string): void {
    throw new Error(`${path} is made`);
  }
}

test.each([
  ["a later version wrote it", { meta: { storageVersion: "3.8.0" } }, 'storage version "3.8.0"'],
  [
    "its cluster has a later version",
    { meta: { storageVersion: "3.7.0" }, cluster: { clusterVersion: "3.8.0" } },
    "the cluster version is 3.8.0, but this member runs 3.7.0",
  ],
  [
    "its members do not parse",
    { meta: { storageVersion: "3.6.0" }, members: { "1": "{" } },
    /snap\/db is corrupt \(.*\); restore the data directory/,
  ],
])("when %s, the start is refused before anything is made", async (_case, edits, text) => {
  const paths = goDirectory(edits);
  const before = filesIn(paths);
  await expect(takeOverGoDirectory(new SettledDisk(), paths, outside)).rejects.toThrow(text);
  expect(filesIn(paths)).toEqual(before);
  expect(isGoDataDirectory(disk, paths)).toBe(true);
});

/** Replaces an entry of the WAL by a request of the version 2 API. */
function addVersion2Entry(paths: DataPaths, index: number, method: string, path: string): void {
  const { wal, entries } = Wal.open(disk, paths.wal, { index: 0x15, term: 2 });
  const writer = new WireWriter();
  for (const [tag, text] of [
    [0x12, method],
    [0x1a, path],
    [0x22, ""],
  ] as const) {
    writer.uint32(tag);
    writer.string(text);
  }
  const later = entries.filter((entry) => entry.index > index);
  wal.append(undefined, [{ type: 0, term: 2, index, data: writer.copy() }, ...later]);
  wal.syncNow();
  wal.close();
}

test.each([23, 28])("keys of the version 2 API at entry %d refuse the start", async (index) => {
  const paths = goDirectory();
  addVersion2Entry(paths, index, "PUT", "/1/old");
  await expect(takeOverGoDirectory(new SettledDisk(), paths, outside)).rejects.toThrow(
    `entry ${index} of the WAL in ${paths.wal} changes keys of the v2 API`,
  );
  expect(isGoDataDirectory(disk, paths)).toBe(true);
});

test.each([23, 28])("a question about a member's health at entry %d does not", async (index) => {
  const paths = goDirectory();
  addVersion2Entry(paths, index, "QGET", "");
  await takeOverGoDirectory(disk, paths, outside);
  expect(isGoDataDirectory(disk, paths)).toBe(false);
});

test("keys of the version 2 API that only the snapshot has are left behind only with consent", async () => {
  const paths = goDirectory();
  const path = join(paths.snap, "0000000000000002-0000000000000015.snap");
  const { data, metadata } = decodeSnapFile(readFileSync(path), path);
  const dump = JSON.parse(Buffer.from(data).toString());
  const file = { Value: "v", Children: null };
  const folder = { Value: "", Children: { old2: file, _hidden: file, empty: { Children: {} } } };
  dump.Root.Children["1"].Children = { old1: file, folder };
  const changed = Buffer.from(JSON.stringify(dump));
  writeFileSync(path, encodeSnapFile({ data: changed, metadata }));
  const before = filesIn(paths);
  await expect(takeOverGoDirectory(disk, paths, outside)).rejects.toThrow("keys of the v2 API (3)");
  expect(filesIn(paths)).toEqual(before);
  await takeOverGoDirectory(disk, paths, { ...outside, dropsV2Keys: true });
  expect(isGoDataDirectory(disk, paths)).toBe(false);
});

test("a database that is cut off is named with the place, and nothing changes", async () => {
  const paths = goDirectory();
  truncateSync(join(paths.snap, "db"), 9000);
  const before = filesIn(paths);
  await expect(takeOverGoDirectory(disk, paths, outside)).rejects.toThrow(/snap\/db is corrupt \(/);
  expect(filesIn(paths)).toEqual(before);
});

test("a database without a WAL is refused", async () => {
  const paths = goDirectory();
  disk.removeTree(paths.wal);
  await expect(takeOverGoDirectory(disk, paths, outside)).rejects.toThrow(`no WAL in ${paths.wal}`);
});

test("a database older than the snapshot is refused, unless the newer one came with it", async () => {
  const old = { meta: { consistent_index: "\0\0\0\0\0\0\0\u0003" } };
  const paths = goDirectory(old);
  await expect(takeOverGoDirectory(disk, paths, outside)).rejects.toThrow(
    "snap: snapshot file doesn't exist",
  );
  const newer = goDirectory();
  writeFileSync(join(paths.snap, "0000000000000015.snap.db"), readFileSync(join(newer.snap, "db")));
  await takeOverGoDirectory(disk, paths, outside);
  const backend = await openLmdbBackend(paths.store);
  expect(backend.boundary.consistentIndex).toBe(27);
  await backend.close();
});
