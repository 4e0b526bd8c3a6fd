// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import type { Shortage } from "../../base/space.ts";
import { nextDiskGuard } from "./file-bound.ts";

const MIB = 2 ** 20;
/** In MiB: a file above the quota, without free pages, on a disk that is 1 MiB short. */
const SHORT = {
  quota: 500,
  file: 501,
  freePages: 0,
  data: 500,
  rows: 0,
  backlog: 0,
  disk: 79,
  isDefragmentDue: false,
  hasApplied: true,
  isCopying: false,
  mostFree: undefined as number | undefined,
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
  ["the WAL grows while a copy still fits", { freePages: 430 }, "wal"],
  ["that copy does not fit", { freePages: 429 }, undefined],
  ["the WAL has space", { freePages: 430, disk: 80 }, undefined],
  ["a compaction has made a copy fit", { freePages: 430, mostFree: 79 }, undefined],
  ["the WAL then takes half of the rest", { freePages: 450, mostFree: 79, disk: 69 }, undefined],
  ["the WAL then takes more", { freePages: 450, mostFree: 79, disk: 68 }, "wal"],
  ["the WAL takes more, but no copy fitted", { freePages: 420, mostFree: 79, disk: 40 }, undefined],
  ["the buffered index fits", { disk: 200, backlog: 60 }, undefined],
  ["the buffered index does not fit", { disk: 199, backlog: 60 }, "store"],
  ["the buffered index fits into free pages", { disk: 80, backlog: 60, freePages: 120 }, undefined],
  ["a copy of sparse pages fits", { freePages: 400, data: 35 }, "wal"],
  ["that copy does not fit either", { freePages: 400, data: 36 }, undefined],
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
  const { quota, file, freePages, data, rows, backlog, disk, mostFree, before, ...flags } = {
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
    dataBytes: data * MIB,
    bufferedRowBytes: rows * MIB,
  };
  const shortFile = mostFree ? { fileBytes: 0, mostFreeBytes: mostFree * MIB } : undefined;
  expect(nextDiskGuard({ shortage: before, shortFile }, facts).shortage).toBe(expected);
});
