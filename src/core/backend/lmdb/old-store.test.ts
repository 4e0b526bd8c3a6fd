// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { rmSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { tempDir } from "../../../../test/support/harness/temp-dir.ts";
import { NodeDisk } from "../../../platform/node-disk.ts";
import { type Backend, openLmdbBackend } from "../index.ts";
import { PageChecksums } from "../pages/checksums.ts";
import { markedState, noteState } from "../pages/mark.ts";

const KEYS = Array.from({ length: 50 }, (_, at) => Buffer.from(`key ${at}`));
const COMMITS = 20;

const firstBytes = (backend: Backend) => KEYS.map((key) => backend.getCopy("lease", key)?.[0]);

/** Overwrites all rows in each of several commits; returns what they held before. */
async function overwrite(directory: string) {
  const backend = await openLmdbBackend(directory);
  const found = firstBytes(backend);
  for (let commit = 1; commit <= COMMITS; commit++) {
    for (const key of KEYS) backend.put("lease", key, Buffer.alloc(1000, commit));
    await backend.commit();
    expect(firstBytes(backend)).toEqual(KEYS.map(() => commit));
  }
  await backend.close();
  return found;
}

test.each([31, 32])(
  "a store keeps its rows and reuses its pages beyond transaction 2^%i",
  async (bits) => {
    const directory = tempDir();
    await overwrite(directory);
    const file = new NodeDisk().open(join(directory, "data.mdb"), "write");
    try {
      const young = markedState(file);
      noteState(file, { ...young, transaction: 2 ** bits - COMMITS / 2 });
      // The checksums name their transaction, and are computed again.
      rmSync(join(directory, "checksums"));
      for (let start = 0; start < 2; start++)
        expect(await overwrite(directory)).toEqual(KEYS.map(() => COMMITS));
      const old = markedState(file);
      expect(old.transaction).toBeGreaterThan(2 ** bits + COMMITS);
      expect(old.pages).toBeLessThan(2 * young.pages);
    } finally {
      file.close();
    }
  },
);

test.each([31, 32])("the version of a page changes with its write number 2^%i", (bits) => {
  const checksums = new PageChecksums();
  checksums.set(5, 7);
  const words = new Uint32Array(checksums.memory);
  words[words.indexOf(7) + 1] = 2 ** bits - 1;
  expect(checksums.versionOf(5)).toBe(2 ** bits - 1);
  checksums.set(5, 8);
  // The caches keep versions in 32 unsigned bits, and compare them only for equality.
  expect([checksums.versionOf(5), checksums.checksumOf(5)]).toEqual([(2 ** bits) >>> 0, 8]);
});
