// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import type { Shortage } from "../../base/space.ts";
import { diskShortage } from "./file-bound.ts";

const MIB = 2 ** 20;
/** In MiB: a file above the quota, without free pages, on a disk that is 1 MiB short. */
const SHORT = {
  quota: 500,
  file: 501,
  freePages: 0,
  rows: 0,
  backlog: 0,
  disk: 79,
  isDefragmentDue: false,
  hasApplied: true,
  isCopying: false,
  before: undefined as Shortage | undefined,
};

test.each<[string, Partial<typeof SHORT>, Shortage | undefined]>([
  ["a file above the quota fills the disk", {}, "store"],
  ["the disk has just enough", { disk: 80 }, undefined],
  ["the file is within the quota", { file: 500, disk: 0 }, undefined],
  ["there is no quota", { quota: -1, disk: 0 }, undefined],
  [
    "a file within the quota is due for a defragmentation",
    { file: 500, isDefragmentDue: true },
    "store",
  ],
  ["a file without a quota is due", { quota: -1, isDefragmentDue: true }, "store"],
  ["a defragmentation is due on a disk with space", { isDefragmentDue: true, disk: 80 }, undefined],
  ["free pages make up for the disk", { disk: 70, freePages: 10 }, undefined],
  ["too few pages are free", { disk: 70, freePages: 9 }, "store"],
  ["a compaction has freed pages", { before: "store", disk: 40, freePages: 300 }, undefined],
  ["the disk itself is almost full", { disk: 39, freePages: 300 }, "disk"],
  ["free pages count for a small store too", { disk: 54, freePages: 490 }, undefined],
  ["the buffered index fits", { disk: 200, backlog: 60 }, undefined],
  ["the buffered index does not fit", { disk: 199, backlog: 60 }, "store"],
  ["the buffered index fits into free pages", { disk: 80, backlog: 60, freePages: 120 }, undefined],
  ["the rows of a hanging commit fit", { disk: 200, rows: 60 }, undefined],
  ["those rows do not fit", { disk: 199, rows: 60 }, "store"],
  ["rows and index do not fit together", { disk: 199, rows: 30, backlog: 30 }, "store"],
  ["buffered rows take the file over the quota", { file: 400, disk: 150, rows: 101 }, "store"],
  ["buffered rows leave it within the quota", { file: 400, disk: 150, rows: 100 }, undefined],
  ["the index backlog alone does not", { file: 400, disk: 150, backlog: 64 }, undefined],
  ["a copy fills the disk", { disk: 0, isCopying: true }, undefined],
  ["a received copy waits to replace the store", { disk: 0, hasApplied: false }, undefined],
  ["a full member is idle", { before: "store", hasApplied: false }, "store"],
  ["a full member tries a defragmentation", { before: "store", isCopying: true }, "store"],
])("%s", (_name, change, expected) => {
  const { quota, file, freePages, rows, backlog, disk, before, ...flags } = {
    ...SHORT,
    ...change,
  };
  const facts = {
    ...flags,
    quotaBytes: () => quota * MIB,
    diskFreeBytes: () => disk * MIB,
    fileBytes: file * MIB,
    usedBytes: (file - freePages) * MIB,
    indexBacklogBytes: backlog * MIB,
    bufferedRowBytes: rows * MIB,
  };
  expect(diskShortage(before, facts)).toBe(expected);
});
