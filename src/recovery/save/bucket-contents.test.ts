// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { SimDisk } from "../../../test/support/harness/sim-disk.ts";
import { latestMeansOthers } from "../../core/archive/index.ts";
import { systemTimers } from "../../platform/system-timers.ts";
import type { BackupConfig } from "../files/index.ts";
import { BucketContents } from "./bucket-contents.ts";
import { OwnLog } from "./own-log.ts";

const STEM = "etcd-2027-01-31T235959Z";
const OBJECTS = {
  "a backup without a record": ["", `${STEM}-a.1.1-2-90-5.db`],
  "a record without its backup": ["/.records", `${STEM}-a.1.1-2-90-5_1-ff-512.plain`],
  "a segment": ["/archive", "etcd-2027-01-31T235959.000Z-a.1.1-1-80-90-5-ff.seg"],
} as const;

/** A bucket with these names by folder, for a member whose log ends at `lastIndex`, and whose WAL is empty. */
function bucketWith(folders: Record<string, string[]>, lastIndex: number) {
  return new BucketContents({
    config: { bucket: "s3://b", directory: "/backups" } as BackupConfig,
    s3: {
      async *listPages(url) {
        yield (folders[url.replace("s3://b", "")] ?? []).map((name) => ({ name, bytes: 512 }));
      },
    },
    log: new OwnLog({
      disk: new SimDisk(),
      timers: systemTimers,
      walDirectory: "/wal",
      applied: async () => ({ index: lastIndex, revision: 5 }),
    }),
    listNames: async () => [],
  });
}

async function list(folder: string, name: string, timeline: string, lastIndex: number) {
  const contents = bucketWith({ [folder]: [name] }, lastIndex);
  const { backups, records } = await contents.backups(timeline, new Map());
  const files: object[] = [...backups, ...records];
  for await (const page of contents.segments(timeline, 0)) files.push(...page);
  return files;
}

test.each(Object.entries(OBJECTS))("%s is checked against the log", async (_, [folder, name]) => {
  expect(await list(folder, name, "a.1.1", 90)).toHaveLength(1);
  await expect(list(folder, name, "a.1.1", 89)).rejects.toThrow(name);
  expect(await list(folder, name, "a.2.7", 89)).toEqual([]);
});

test.each([
  ["an ended trial, since it has a branch point", ["timeline-c.2.1.json"], false],
  ["the possible source of the member's snapshot", [], true],
])("a timeline that has stopped is %s", async (_, records, isAmbiguous) => {
  const backups = ["etcd-2027-01-30T000000Z-c.2.1-2-9-5.db", `${STEM}-b.2.1-2-90-5.db`];
  const contents = bucketWith({ "": backups, "/.records": records }, 90);
  const { spans } = await contents.backups("b.2.1", new Map());
  const start = { parent: undefined, index: 1, revision: 4, unixMs: Date.parse("2027-01-01") };
  const all = spans.list([{ timeline: "b.2.1", cause: "restored", ...start }]);
  expect(latestMeansOthers(all, "b.2.1", Date.parse("2027-02-01"))).toBe(isAmbiguous);
});
