// SPDX-License-Identifier: Apache-2.0

import { basename } from "node:path";
import { expect, test } from "vitest";
import { crashEverywhere } from "../../../test/support/harness/every-crash.ts";
import { SimDisk } from "../../../test/support/harness/sim-disk.ts";
import { silentLogger } from "../../base/contracts/logger.ts";
import { decodeSegment } from "../../core/archive/index.ts";
import { EMPTY_CONF_STATE } from "../../core/raft/index.ts";
import { listSegments, Wal } from "../../core/wal/index.ts";
import { createSha256 } from "../../platform/sha256.ts";
import { backupNameWith, listArchive, listBackups, writeRecord } from "../files/index.ts";
import { ArchiveWriter } from "./archive-writer.ts";
import { Retention } from "./retention.ts";

const [WAL, ARCHIVE] = ["/m/wal", "/backups/archive"];
const upTo = (last: number, first = 1) =>
  Array.from({ length: last - first + 1 }, (_, at) => first + at);

/** A WAL with these committed entries. */
function walOf(count: number, term = 1, disk = new SimDisk()): SimDisk {
  const wal = Wal.create(disk, WAL, Buffer.from("metadata"), { segmentBytes: 1024 });
  for (const index of upTo(count)) {
    wal.append({ term, vote: 0n, commit: index }, [
      { type: 0, term, index, data: new Uint8Array() },
    ]);
    wal.syncNow();
  }
  wal.close();
  return disk;
}

function writerOn(disk: SimDisk, spareBytes = () => 1e9, storeBytes = 0, timeline = () => "1") {
  const config = {
    directory: "/backups",
    intervalMs: 1000,
    keep: 2,
    command: "upload",
    bucket: "",
  };
  const files = {
    config: { ...config, archiveIntervalMs: 100, recipients: [] },
    timeline,
    disk,
    logger: silentLogger,
  };
  const retention = new Retention({ ...files, spareBytes, storeBytes: () => storeBytes });
  const writer = new ArchiveWriter({
    segmentSizes: { wrote: () => {} },
    ...files,
    retention,
    identity: { clusterId: 1n, memberId: 2n },
    walDirectory: WAL,
    encrypt: () => expect.unreachable(),
    digest: createSha256,
  });
  const write = (index: number, unixMs = index): Promise<void> => {
    writer.mark({ index, revision: 1, unixMs });
    return writer.write();
  };
  return { writer, write, retention };
}

/** Throws if a segment is corrupt. */
function archived(disk: SimDisk): number[] {
  return listArchive(disk, ARCHIVE).flatMap(({ path }) =>
    decodeSegment(basename(path), disk.readFile(path), createSha256).entries.map(
      ({ index }) => index,
    ),
  );
}

test("after a power failure at any step, each entry is archived once and uploaded", async () => {
  const uploadAll = (writer: ArchiveWriter, uploaded: Set<string>): void => {
    for (
      let next = writer.pendingUpload(() => true);
      next;
      next = writer.pendingUpload(() => true)
    ) {
      uploaded.add(next.path);
      next.done();
    }
  };
  const steps = await crashEverywhere(
    {
      prepare: async () => {
        const disk = walOf(30);
        await writerOn(disk).write(1);
        return { disk, uploaded: new Set<string>() };
      },
      run: async ({ disk, uploaded }) => {
        const { writer, write } = writerOn(disk);
        for (const index of [10, 20]) {
          await write(index);
          uploadAll(writer, uploaded);
        }
      },
      check: async ({ disk, uploaded }) => {
        const { writer, write } = writerOn(disk);
        // The store may be behind the archive after a crash.
        await write(5, 25);
        await write(30);
        uploadAll(writer, uploaded);
        expect([archived(disk), writer.gaps, writer.chainStart]).toEqual([upTo(30), 0, 1]);
        expect(listArchive(disk, ARCHIVE).filter(({ path }) => !uploaded.has(path))).toEqual([]);
        expect(disk.list(`${ARCHIVE}/.pending`)).toEqual([]);
      },
    },
    { seeds: 3 },
  );
  expect(steps).toBeGreaterThan(10);
});

test("with a command that moves the segments away, a power failure leaves no gap", async () => {
  const archive = async (disk: SimDisk, moved: Set<number>, index: number): Promise<number> => {
    const { writer, write } = writerOn(disk);
    await write(index);
    const pending = () => writer.pendingUpload(() => true);
    for (let next = pending(); next; next = pending()) {
      const { entries } = decodeSegment(
        basename(next.path),
        disk.readFile(next.path),
        createSha256,
      );
      for (const entry of entries) moved.add(entry.index);
      disk.removeFile(next.path);
      next.done();
    }
    return writer.gaps;
  };
  await crashEverywhere(
    {
      prepare: async () => {
        const state = { disk: walOf(30), moved: new Set<number>() };
        await archive(state.disk, state.moved, 1);
        return state;
      },
      run: async ({ disk, moved }) => void (await archive(disk, moved, 10)),
      check: async ({ disk, moved }) => {
        expect([await archive(disk, moved, 30), [...moved]]).toEqual([0, upTo(30)]);
        expect(disk.list(`${ARCHIVE}/.moved`)).toHaveLength(1);
      },
    },
    { seeds: 2 },
  );
});

test("a full volume loses nothing until the WAL is purged; then a new chain starts", async () => {
  const disk = walOf(100);
  let spareBytes = 1e9;
  const { writer, write } = writerOn(disk, () => spareBytes);
  await write(1);
  spareBytes = 0;
  await expect(write(3)).rejects.toThrow("lacks space");
  await expect(write(4)).rejects.toThrow();
  expect(writer.waitingSinceMs).toBe(3);
  spareBytes = 1e9;
  await write(5);
  expect([archived(disk), writer.gaps, writer.waitingSinceMs]).toEqual([upTo(5), 0, undefined]);
  const [first, second] = listSegments(disk, WAL);
  disk.removeFile(`${WAL}/${first?.name}`);
  await write(100);
  expect(archived(disk)).toEqual([...upTo(5), ...upTo(100, second?.index)]);
  expect([writer.gaps, writer.chainStart]).toEqual([1, second?.index]);
});

test.each([5, 50])(
  "a WAL of another timeline, with %i entries, starts a new chain",
  async (count) => {
    const disk = walOf(10);
    await writerOn(disk).write(10);
    disk.removeTree(WAL);
    const { writer, write } = writerOn(walOf(count, 2, disk));
    await write(4, 100);
    expect([archived(disk), writer.gaps, writer.chainStart]).toEqual([[4, 10], 1, 4]);
  },
);

test("a new timeline starts a new chain, and continues with the next entry", async () => {
  const disk = walOf(30);
  let timeline = "1";
  const { writer, write } = writerOn(disk, undefined, 0, () => timeline);
  for (const index of [1, 10]) await write(index);
  timeline = "1.2.a";
  await write(20);
  expect([archived(disk), writer.gaps, writer.chainStart]).toEqual([upTo(20), 0, 11]);
  expect(listArchive(disk, ARCHIVE).at(-1)?.timeline).toBe("1.2.a");
});

const BACKUP_BYTES = 5000;

function placeBackup(disk: SimDisk, index: number): void {
  const position = { timeline: "1", term: 1, index, revision: index };
  const name = `${backupNameWith(position, 1000 * index)}.age`;
  disk.placeFile(`/backups/${name}`, new Uint8Array(BACKUP_BYTES));
  const file = { clusterId: 1n, memberId: 2n, bytes: BACKUP_BYTES, sha256: "" };
  const state = { isUploadPending: false, isSuperseded: false };
  writeRecord(disk, "/backups", name, { ...position, ...file, ...state }, 2n);
}

const backupIndexes = (disk: SimDisk) =>
  listBackups(disk, "/backups").map((each) => each.record?.index);

test("expired segments wait for their upload, unless the volume is full", async () => {
  const disk = walOf(30);
  let spareBytes = 1e9;
  const { retention, write } = writerOn(disk, () => spareBytes);
  for (const index of [1, 10, 20, 30]) await write(index);
  placeBackup(disk, 15);
  await retention.removeExpired();
  expect(archived(disk)).toEqual(upTo(30));
  spareBytes = 0;
  await retention.makeSpace(1);
  expect(archived(disk)).toEqual(upTo(30, 11));
});

test("for a new segment, the oldest backup goes with its segments, but never the newest", async () => {
  const disk = walOf(60);
  let spareBytes = 1e9;
  const { writer, write } = writerOn(disk, () => spareBytes, BACKUP_BYTES);
  for (const index of [1, 10, 20, 30]) await write(index);
  for (const index of [5, 15, 25]) placeBackup(disk, index);
  // Less than a backup is free, which is the steady state of a small volume.
  spareBytes = 1000;
  await write(35);
  expect([backupIndexes(disk), archived(disk)]).toEqual([[25, 15, 5], upTo(35)]);
  spareBytes = -500;
  await write(40);
  expect([backupIndexes(disk), archived(disk)]).toEqual([[25, 15], upTo(40, 11)]);
  spareBytes = -2 * BACKUP_BYTES;
  await expect(write(45)).rejects.toThrow("lacks space");
  expect([backupIndexes(disk), archived(disk)]).toEqual([[25], upTo(40, 21)]);
  // The last free space is for the next backup, after which these segments can go.
  spareBytes = BACKUP_BYTES + 1;
  await expect(write(45)).rejects.toThrow("lacks space");
  expect(writer.awaitsBackup).toBe(true);
  placeBackup(disk, 45);
  spareBytes = 1;
  await write(45);
  expect([archived(disk), writer.awaitsBackup]).toEqual([upTo(45, 41), false]);
});

test("a Raft snapshot that no entry follows ends the chain, also after a restart", async () => {
  const disk = walOf(5);
  await writerOn(disk).write(5);
  const { wal } = Wal.open(disk, WAL, { index: 0, term: 0 });
  wal.saveSnapshot(90, 1, { ...EMPTY_CONF_STATE, voters: [1n] });
  wal.syncNow();
  for (const gaps of [1, 0]) {
    const { writer, write } = writerOn(disk);
    await write(90);
    expect([writer.chainStart, writer.gaps, writer.waitingSinceMs]).toEqual([91, gaps, undefined]);
  }
  expect(listArchive(disk, `${ARCHIVE}/.snapshots`)).toMatchObject([{ lastIndex: 90 }]);
});
