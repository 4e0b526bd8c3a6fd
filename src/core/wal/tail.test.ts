// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, test } from "vitest";
import { SeededRandom } from "../../../test/support/harness/seeded-random.ts";
import { SimDisk } from "../../../test/support/harness/sim-disk.ts";
import {
  buildWal,
  lastRecord,
  sampleEntries,
  sampleEntry,
  WAL_DIRECTORY,
} from "../../../test/support/harness/wal-builder.ts";
import { EMPTY_CONF_STATE, type Entry } from "../raft/index.ts";
import { listSegments, Wal, WalTail } from "./index.ts";

const SMALL = { segmentBytes: 2048 };
const ALL = Number.POSITIVE_INFINITY;
const indexes = (entries: readonly Entry[]): number[] => entries.map(({ index }) => index);

function create(): { disk: SimDisk; wal: Wal; tail: WalTail } {
  const disk = new SimDisk();
  const wal = Wal.create(disk, WAL_DIRECTORY, Buffer.from("metadata"), SMALL);
  return { disk, wal, tail: new WalTail(disk, WAL_DIRECTORY, 1) };
}

test.each([1, 2, 3, 4, 5, 6, 7, 8])("only committed entries are read (seed %i)", async (seed) => {
  const random = new SeededRandom(seed);
  const { disk, wal, tail } = create();
  const log: Entry[] = [];
  const read: Entry[] = [];
  let [term, commit, written] = [1, 0, 0];
  for (let step = 0; step < 300; step++) {
    // A new leader replaces some of the uncommitted entries.
    if (random.chance(20))
      [term, log.length] = [term + 1, commit + random.intBelow(log.length - commit + 1)];
    const count = 1 + random.intBelow(4);
    const entries = Array.from({ length: count }, (_, at) =>
      sampleEntry(log.length + at + 1, { term }),
    );
    log.push(...entries);
    if (random.chance(50)) written = commit;
    await wal.commit({ term, vote: 0n, commit: written }, entries, {
      isDurable: true,
      patienceMs: 0,
    });
    commit += random.intBelow(log.length - commit + 1);
    if (random.chance(30)) read.push(...tail.read(commit, 1 + random.intBelow(4000)));
  }
  while (read.length < commit) read.push(...tail.read(commit, 4000));
  expect(read).toEqual(log.slice(0, commit));
  expect(listSegments(disk, WAL_DIRECTORY).length).toBeGreaterThan(5);
  const late = new WalTail(disk, WAL_DIRECTORY, 100);
  expect(late.read(commit, ALL)).toEqual(log.slice(99, commit));
});

test("entries that a snapshot from the leader replaced are skipped", () => {
  const { wal, tail } = create();
  wal.append({ term: 1, vote: 0n, commit: 2 }, sampleEntries(1, 6));
  wal.saveSnapshot(9, 2, EMPTY_CONF_STATE);
  wal.append({ term: 2, vote: 0n, commit: 9 }, []);
  wal.append({ term: 2, vote: 0n, commit: 10 }, [sampleEntry(10, { term: 2 })]);
  expect([1, 2, 3].map(() => indexes(tail.read(10, ALL)))).toEqual([[1, 2], [10], []]);
});

test("after a purge, reading continues with the oldest file", () => {
  const disk = buildWal(200, SMALL);
  const tail = new WalTail(disk, WAL_DIRECTORY, 1);
  expect(indexes(tail.read(3, ALL))).toEqual([1, 2, 3]);
  const files = listSegments(disk, WAL_DIRECTORY);
  expect(tail.filesBehind).toBe(files.length - 1);
  for (const { name } of files.slice(0, 2)) disk.removeFile(`${WAL_DIRECTORY}/${name}`);
  expect(tail.read(200, ALL)).toEqual(sampleEntries(files[2]?.index ?? 0, 201));
});

test("a record that is being written is read once it is complete", () => {
  const disk = buildWal(3);
  const { path, start, end } = lastRecord(disk);
  const whole = disk.readFile(path).slice();
  disk.placeFile(path, whole.slice().fill(0, start + 10, end));
  const tail = new WalTail(disk, WAL_DIRECTORY, 1);
  expect(indexes(tail.read(3, ALL))).toEqual([1, 2]);
  disk.placeFile(path, whole);
  expect(indexes(tail.read(3, ALL))).toEqual([3]);
});
