// SPDX-License-Identifier: Apache-2.0

import { expect, test, vi } from "vitest";
import { SimDisk } from "../../../test/support/harness/sim-disk.ts";
import { encodeSegment, fingerprintOf } from "../../core/archive/index.ts";
import { EntryType } from "../../core/raft/index.ts";
import { BucketFailure } from "../../member/conversion/errors.ts";
import { BucketError } from "../../platform/s3-error.ts";
import { createSha256 } from "../../platform/sha256.ts";
import { archiveSegmentName, backupNameWith } from "../files/index.ts";
import { readCatalog } from "./catalog.ts";
import { chainsTo } from "./choose-base.ts";
import { type ChosenTimeline, chooseTimeline } from "./choose-timeline.ts";

const LOG = { timeline: "a.1.1", term: 2, revision: 5 };

function addBackup(disk: SimDisk, index: number, second = index): void {
  disk.placeFile(`/b/${backupNameWith({ ...LOG, index }, 1000 * second)}`, new Uint8Array(1));
}

function addSegment(disk: SimDisk, firstIndex: number, lastIndex: number, term = LOG.term): string {
  const entry = (index: number) => ({
    index,
    term,
    type: EntryType.normal,
    data: new Uint8Array(),
  });
  const entries = Array.from({ length: lastIndex - firstIndex + 1 }, (_, at) =>
    entry(firstIndex + at),
  );
  const end = { lastIndex, unixMs: 1000 * lastIndex, fingerprint: fingerprintOf(entry(lastIndex)) };
  const name = archiveSegmentName({ ...LOG, ...end, firstIndex, memberId: 1n });
  disk.placeFile(
    `/b/${name}`,
    encodeSegment(name, { previous: 0, marks: [], entries }, createSha256),
  );
  return `/b/${name}`;
}

/** The first and last index of each chain to the latest state, in the order in which they are tried. */
async function chains(disk: SimDisk, given?: ChosenTimeline): Promise<string[]> {
  const target = { kind: "latest" } as const;
  const catalog = given ?? chooseTimeline(await readCatalog(disk, "/b"), target, "");
  const found: string[] = [];
  for await (const { reader, start } of chainsTo(disk, { catalog, target, identities: [] })) {
    let at = start;
    for (;;) {
      const part = await reader.next(at, Infinity);
      if (part.kind !== "entries") break;
      at = { ...at, ...part.entries.at(-1) };
    }
    found.push(`${start.index}-${at.index}`);
  }
  return found;
}

test("only a backup whose archive reaches as far can replace a corrupt newest one", async () => {
  const disk = new SimDisk();
  for (const index of [10, 20, 30]) addBackup(disk, index);
  addSegment(disk, 21, 35);
  expect(await chains(disk)).toEqual(["30-35", "20-35"]);
});

test("the latest backup is the one with the last entry, also if the clock went back", async () => {
  const disk = new SimDisk();
  addBackup(disk, 10, 500);
  addBackup(disk, 20, 100);
  expect(await chains(disk)).toEqual(["20-20"]);
});

test.each([
  ["precedes the backup", 3, 8, 2, true, "10-20"],
  ["ends at the backup", 3, 10, 2, true, "10-20"],
  ["overlaps the replayed entries, and may be of a copy", 11, 18, 2, true, "cannot read"],
  ["alone has the last entries", 15, 25, 2, true, "cannot read"],
  ["is one side of a fork", 15, 20, 3, true, "cannot read"],
  ["may be readable at the next attempt", 3, 8, 2, false, "cannot read"],
])(
  "a restore with an unreadable segment that %s",
  async (_, first, last, term, isRejected, result) => {
    const disk = new SimDisk();
    addBackup(disk, 10);
    addSegment(disk, 1, 20);
    const unreadable = addSegment(disk, first, last, term);
    const open = disk.open.bind(disk);
    vi.spyOn(disk, "open").mockImplementation((path, ...rest) => {
      if (path !== unreadable) return open(path, ...rest);
      throw new BucketFailure("cannot read", { cause: new BucketError("", isRejected) });
    });
    expect(await chains(disk).then(String, (error: Error) => error.message)).toBe(result);
  },
);

test("a replay does not search all segments for each one that it reads", async () => {
  const [disk, count, target] = [new SimDisk(), 300, { kind: "latest" } as const];
  addBackup(disk, 10);
  for (let index = 11; index <= 10 + count; index++) addSegment(disk, index, index);
  const catalog = chooseTimeline(await readCatalog(disk, "/b"), target, "");
  let visits = 0;
  const segments = catalog.segments.map((segment) => ({
    ...segment,
    get firstIndex() {
      visits++;
      return segment.firstIndex;
    },
  }));
  expect(await chains(disk, { ...catalog, segments })).toEqual([`10-${10 + count}`]);
  expect(visits).toBeLessThan(20 * count);
});
