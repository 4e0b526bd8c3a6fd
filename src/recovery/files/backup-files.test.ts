// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { SimDisk } from "../../../test/support/harness/sim-disk.ts";
import { archiveSegmentName, listArchive } from "./archive-files.ts";
import { backupName, backupsAmong, backupTime } from "./backup-files.ts";

test("a backup is named after its time, and found by it", () => {
  const unixMs = Date.UTC(2027, 0, 31, 23, 59, 59);
  expect(backupName(unixMs + 999)).toBe("etcd-2027-01-31T235959Z.db");
  expect(backupTime("etcd-2027-01-31T235959Z.db")).toBe(unixMs);
  const others = ["etcd-2027-01-31T235959Z.db.unfinished", "etcd-2027-13-31T235959Z.db", "notes"];
  expect(others.map(backupTime)).toEqual([undefined, undefined, undefined]);
  const [first, second] = [backupName(1e12), backupName(2e12)];
  expect(backupsAmong([first, ...others, second])).toEqual([second, first]);
});

test("listing one timeline's segments skips those whose IDs only contain its ID", () => {
  const disk = new SimDisk();
  const segment = {
    unixMs: 0,
    memberId: 0xan,
    firstIndex: 1,
    lastIndex: 1,
    revision: 1,
    fingerprint: 1,
  };
  for (const timeline of ["a", "a.1.1", "ba"])
    disk.placeFile(`/b/${archiveSegmentName({ ...segment, timeline })}`, new Uint8Array());
  expect(listArchive(disk, "/b")).toHaveLength(3);
  expect(listArchive(disk, "/b", "a")).toMatchObject([{ timeline: "a" }]);
});
