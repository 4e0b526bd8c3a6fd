// SPDX-License-Identifier: Apache-2.0

import { mkdirSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { expect, test } from "vitest";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { branchPointRecordName } from "../../member/index.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import {
  archiveSegmentName,
  backupName,
  backupNameWith,
  objectRecordName,
} from "../files/index.ts";
import { readCatalog } from "./catalog.ts";
import { filesBeforeNewest, filesToPrune } from "./prune-timeline.ts";

const HOUR_MS = 3_600_000;
const NOW_MS = 1000 * HOUR_MS;
const OLD = "a.1.1";
/** Its ID begins with that of the old timeline. */
const NEXT = "a.1.11";

function filesOf(timeline: string, hoursAgo: readonly number[], index = 9) {
  const writer = { memberId: 1n, fingerprint: 7 };
  const times = hoursAgo.map((hours) => NOW_MS - hours * HOUR_MS);
  const range = { timeline, firstIndex: index - 8, lastIndex: index, revision: 5 };
  const segments = times.map(
    (unixMs) => `archive/${archiveSegmentName({ ...writer, ...range, unixMs })}`,
  );
  const backups = times.map((ms) => backupNameWith({ ...range, term: 2, index }, ms));
  const records = backups
    .flatMap((backup) => [`${backup}.json`, objectRecordName({ ...writer, backup, bytes: 0 })])
    .concat(branchPointRecordName(timeline))
    .map((name) => `.records/${name}`);
  return [...segments, ...backups, ...records];
}

async function pruned(
  names: readonly string[],
  retentionHours?: number,
  keep?: number,
): Promise<string[]> {
  const directory = tempDir();
  for (const folder of ["archive", ".records"]) mkdirSync(join(directory, folder));
  for (const name of names) writeFileSync(join(directory, name), "");
  const catalog = await readCatalog(new NodeDisk(), directory, NOW_MS);
  const paths = keep
    ? filesBeforeNewest(catalog, OLD, keep)
    : filesToPrune(catalog, OLD, retentionHours && retentionHours * HOUR_MS);
  return paths.map((path) => relative(directory, path));
}

test.each<[string, number[], number | undefined]>([
  ["48 hours after its last file", [49, 48], undefined],
  ["after the longer time that its backups cover", [120, 119, 118, 60], undefined],
  ["after a shorter --retention", [11, 10], 10],
  ["after two of its intervals with --retention 0", [9, 6], 0],
])(
  "a timeline is deleted %s: segments, backups from the oldest, then records",
  async (_, hoursAgo, retention) => {
    const own = filesOf(OLD, hoursAgo);
    const others = [...filesOf(NEXT, [1]), backupName(0), "notes", ".records/notes"];
    expect(await pruned([...own, ...others], retention)).toEqual(own);
  },
);

test.each<[string, number[], number | undefined, string]>([
  ["within 48 hours", [48, 47], undefined, "is kept until"],
  ["within the time that its backups cover", [120, 119, 118, 59], undefined, "is kept until"],
  ["within a longer --retention", [61, 60], 61, "is kept until"],
  ["within two of its intervals", [8, 5], 0, "is kept until"],
  ["within two hours if its interval is unknown", [1.5], 0, "is kept until"],
  ["while no other has a later backup", [1.1, 1], 0, "no other timeline has a later backup"],
  ["by the beginning of its ID", [], 0, `has no timeline ${OLD}`],
])("a timeline is not deleted %s", async (_, hoursAgo, retention, error) => {
  const names = [...filesOf(OLD, hoursAgo), ...filesOf(NEXT, [1])];
  await expect(pruned(names, retention)).rejects.toThrow(error);
});

test("a timeline that nothing has replaced loses only what precedes the backups to keep", async () => {
  const [oldest = [], middle = [], newest = []] = [3, 2, 1].map((hours, at) =>
    filesOf(OLD, [hours], 9 * (at + 1)).slice(0, -1),
  );
  const names = [...oldest, ...middle, ...newest, ...filesOf(NEXT, [5]), ...filesOf(OLD, [])];
  const keeping = async (keep: number) => (await pruned(names, undefined, keep)).sort();
  expect(await keeping(1)).toEqual([...oldest, ...middle].sort());
  expect(await keeping(2)).toEqual(oldest.toSorted());
  expect([await keeping(3), await keeping(4)]).toEqual([[], []]);
});

test("a backup with an earlier name and later writes is kept", async () => {
  const names = [...filesOf(OLD, [2], 18), ...filesOf(OLD, [1], 9)];
  expect(await pruned(names, undefined, 1)).toEqual([]);
});
