// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { SeededRandom } from "../../../../test/support/harness/seeded-random.ts";
import { tempDir } from "../../../../test/support/harness/temp-dir.ts";
import { NodeDisk } from "../../../platform/node-disk.ts";
import { LmdbFile, openLmdbBackend } from "../index.ts";
import { accountForPages } from "./free-list.ts";

/** Of ten pages, 2, 3 and 9 are in use. */
function account(...records: number[][]) {
  const used = Uint8Array.of(0, 0, 1, 1, 0, 0, 0, 0, 0, 1);
  return accountForPages(used, true, (visit) => {
    for (const entries of records) {
      const record = Buffer.alloc(8 * entries.length);
      for (const [at, entry] of entries.entries()) record.writeBigInt64LE(BigInt(entry), 8 * at);
      visit(record);
    }
  });
}

test.each([
  [
    "pages, runs and padding",
    [
      [4, 8, 0, -3, 5],
      [1, 4, 7],
    ],
    [],
    0,
  ],
  ["a page beyond the end of the file", [[3, -5, 4, 10]], [], 0],
  ["missing pages", [[2, -3, 4]], [], 2],
  ["pages in use", [[2, -7, 3]], ["page 3 is in use, like 1 more"], 0],
  [
    "a page in two records",
    [
      [2, -5, 4],
      [1, 6],
    ],
    ["page 6 is listed twice"],
    0,
  ],
  ["records that are cut off", [[2, -5, 4], [3, 1], [1, -2], []], ["invalid records: 3"], 0],
])("a free list with %s", (_name, records, errors, leakedPages) => {
  expect(account(...records)).toEqual({ errors, leakedPages });
});

test("used and free pages partition a file after overwrites and deletes of mixed sizes", async () => {
  const directory = tempDir();
  const backend = await openLmdbBackend(directory);
  const random = new SeededRandom(1);
  for (let commit = 0; commit < 20; commit++) {
    for (let row = 0; row < 100; row++) {
      const key = Buffer.from(`key ${random.intBelow(300)}`);
      if (random.chance(30)) backend.delete("auth", key);
      else
        backend.put("auth", key, new Uint8Array(random.intBelow(2 ** (6 + random.intBelow(11)))));
    }
    await backend.commit();
  }
  expect(backend.sizeBytes()).toBeGreaterThan(1.2 * backend.sizeInUseBytes());
  await backend.close();
  const file = new NodeDisk().open(join(directory, "data.mdb"), "read");
  onTestFinished(() => file.close());
  const store = new LmdbFile(file);
  store.check((problem) => expect.fail(problem));
  expect(store.accountForPages()).toEqual({ errors: [], leakedPages: 0 });
});
