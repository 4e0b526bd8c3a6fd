// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, test } from "vitest";
import { crashEverywhere } from "../../../test/support/harness/every-crash.ts";
import { SeededRandom } from "../../../test/support/harness/seeded-random.ts";
import { SimDisk } from "../../../test/support/harness/sim-disk.ts";
import { Event } from "../../api/gen/mvccpb.ts";
import { decodeRequest } from "../../core/apply/index.ts";
import { RECORDED_TERM_MIN } from "../../core/archive/index.ts";
import { Wal, WalTail } from "../../core/wal/index.ts";
import { readKeyFile, unsealed } from "../save/index.ts";
import { ChangeLog, type ChangeLogOptions } from "./change-log.ts";
import { WAL_FILES_MAX } from "./limits.ts";

const DIRECTORY = "/recorder/wal";
const IDENTITY = { clusterId: 1n, memberId: 2n };

function optionsFor(disk: SimDisk): ChangeLogOptions {
  const sizes = { segmentBytes: 4096, resumeBytes: 2000 };
  return { disk, directory: DIRECTORY, random: new SeededRandom(1), sizes };
}

function newDisk(): SimDisk {
  const disk = new SimDisk();
  disk.makeDirectory("/recorder");
  return disk;
}

function begin(disk: SimDisk): ChangeLog {
  ChangeLog.create(optionsFor(disk), IDENTITY, 10, RECORDED_TERM_MIN);
  return new ChangeLog(optionsFor(disk));
}

function reopen(disk: SimDisk, log: ChangeLog): ChangeLog {
  log.close();
  return new ChangeLog(optionsFor(disk));
}

function eventsOf(revision: number, value = "v".repeat(700)): Event[] {
  const kv = { key: `k${revision}`, value, version: 1, modRevision: revision, lease: 7n };
  return [Event.decode(Event.encode({ kv }))];
}

const addNext = (log: ChangeLog): void => log.add(eventsOf(log.revision + 1), () => 60);

test("a reopened log tells its last revision from that of another history", async () => {
  const disk = newDisk();
  let log = begin(disk);
  expect([log.knowsLastRevision, log.matchLast(eventsOf(10))]).toEqual([false, true]);
  for (const step of [() => {}, addNext, addNext, addNext, (each: ChangeLog) => each.compact(11)]) {
    step(log);
    await log.sync();
    const { index, revision } = log;
    log = reopen(disk, log);
    expect(log).toMatchObject({ index, revision, identity: IDENTITY });
    expect(log.matchLast(eventsOf(revision, "other"))).toBe(false);
    expect(log.matchLast(eventsOf(revision))).toBe(true);
  }
});

test("a snapshot's position is the last entry from before it, or else that of its revision", () => {
  const log = begin(newDisk());
  log.compact(5);
  log.trackPositions();
  log.compact(8);
  addNext(log);
  log.skipTo(20);
  const indexes = Array.from(log.positions ?? [], ([revision, { index }]) => [revision, index]);
  expect(indexes).toEqual([
    [10, 2],
    [11, 5],
    [20, 15],
  ]);
});

test("the number of files stays bounded", async () => {
  const disk = newDisk();
  const log = begin(disk);
  for (let count = 0; count < 200; count++, await log.sync()) addNext(log);
  expect(disk.list(DIRECTORY).filter((name) => name.endsWith(".wal"))).toHaveLength(WAL_FILES_MAX);
  expect(reopen(disk, log).revision).toBe(210);
});

/** The revision after each entry must follow from the entries before it, and name its own key. */
function expectConsecutive(disk: SimDisk, lastIndex: number): void {
  const tail = new WalTail(disk, DIRECTORY, 1);
  let [index, revision] = [0, undefined as number | undefined];
  for (
    let entries = tail.read(lastIndex, 1);
    entries.length > 0;
    entries = tail.read(lastIndex, 1)
  ) {
    for (const entry of entries) {
      const { request } = decodeRequest(entry.data);
      if (entry.index !== index + 1) revision = undefined;
      index = entry.index;
      if (request.kind === "range") {
        expect(request.range.revision).toBe(revision ?? request.range.revision);
        revision = request.range.revision;
      } else if (request.kind === "txn" && revision !== undefined) {
        const key = request.txn.success[0]?.requestPut?.key ?? [];
        expect(Buffer.from(key).toString()).toBe(`k${++revision}`);
      }
    }
  }
  expect(index).toBe(lastIndex);
}

test("after a power failure at any step, the log has what was synced, and can be continued", async () => {
  const steps = await crashEverywhere(
    {
      prepare: () => ({ disk: newDisk(), synced: { index: 0, revision: 0, term: 0 } }),
      run: async (world) => {
        const log = begin(world.disk);
        for (let round = 0; round < 16; round++) {
          addNext(log);
          if (round % 7 === 3) log.skipTo(log.revision + 2);
          if (round % 5 === 4) log.raiseTerm(log.term + 1);
          addNext(log);
          await log.sync();
          world.synced = { index: log.durableIndex, revision: log.revision, term: log.term };
        }
      },
      check: async ({ disk, synced }) => {
        if (!Wal.exists(disk, DIRECTORY)) return expect(synced.index).toBe(0);
        let log = new ChangeLog(optionsFor(disk));
        for (const field of ["index", "revision", "term"] as const)
          expect(log[field]).toBeGreaterThanOrEqual(synced[field]);
        expect(log.matchLast(eventsOf(log.revision))).toBe(true);
        // The log passes the index of a gap whose marker was lost, and is opened at each entry.
        for (let count = 0; count < 4; count++) {
          log.compact(1);
          const { revision } = log;
          log = reopen(disk, log);
          expect(log.revision).toBe(revision);
        }
        addNext(log);
        await log.sync();
        expectConsecutive(disk, log.index);
      },
    },
    { seeds: 6 },
  );
  expect(steps).toBeGreaterThan(100);
});

/** The revisions whose values can be read with what is in the directory. */
function readable(disk: SimDisk, lastIndex: number): number[] {
  const key = readKeyFile(disk, DIRECTORY)?.key;
  return new WalTail(disk, DIRECTORY, 1).read(lastIndex, Infinity).flatMap((entry) => {
    const text = Buffer.from(unsealed(entry, key)?.data ?? []).toString("latin1");
    return (
      /k(\d+)/
        .exec(text.includes("vvvv") ? text : "")
        ?.slice(1)
        .map(Number) ?? []
    );
  });
}

test("a sealing log can read a value until it is archived, and then forgets it", async () => {
  const disk = newDisk();
  const sizes = { segmentBytes: 1 << 20, resumeBytes: 1 << 20 };
  const open = () => new ChangeLog({ ...optionsFor(disk), sizes, isSealing: true });
  let log = begin(disk);
  addNext(log);
  log.close();
  log = open();
  await log.sync();
  const plainEnd = log.index;
  addNext(log);
  await log.sync();
  log.forget(0);
  expect(readable(disk, log.index)).toEqual([11, 12]);
  log.forget(plainEnd);
  expect(readable(disk, log.index)).toEqual([12]);
  const archived = log.index;
  addNext(log);
  log.forget(archived);
  log.close();
  log = open();
  expect(readable(disk, log.index)).toEqual([13]);
  addNext(log);
  log.forget(log.index);
  expect(readable(disk, log.index)).toEqual([]);
  log.close();
  log = open();
  expect(log.revision).toBe(14);
  expect([log.matchLast(eventsOf(14, "other")), log.matchLast(eventsOf(14))]).toEqual([
    false,
    true,
  ]);
});

test("after a power failure at any step, a sealing log can read all that is not archived", async () => {
  const open = (disk: SimDisk) => new ChangeLog({ ...optionsFor(disk), isSealing: true });
  await crashEverywhere(
    {
      prepare: () => {
        const disk = newDisk();
        begin(disk).close();
        return { disk, archived: 10, synced: 10 };
      },
      run: async (world) => {
        const log = open(world.disk);
        for (let round = 0; round < 5; round++) {
          const { index, revision } = log;
          addNext(log);
          await log.sync();
          [world.archived, world.synced] = [revision, log.revision];
          log.forget(index);
        }
      },
      check: ({ disk, archived, synced }) => {
        const log = open(disk);
        expect(log.revision).toBeGreaterThanOrEqual(synced);
        const needed = Array.from(
          { length: log.revision - archived },
          (_, at) => archived + 1 + at,
        );
        expect(readable(disk, log.index)).toEqual(expect.arrayContaining(needed));
        expect(log.matchLast(eventsOf(log.revision))).toBe(true);
      },
    },
    { seeds: 3 },
  );
});
