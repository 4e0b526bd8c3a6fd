// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { SeededRandom } from "../../../../test/support/harness/seeded-random.ts";
import { tempDir } from "../../../../test/support/harness/temp-dir.ts";
import { NodeDisk } from "../../../platform/node-disk.ts";
import { createSha256 } from "../../../platform/sha256.ts";
import type { Backend, SharedState } from "../backend.ts";
import { openLmdbBackend } from "../lmdb/lmdb-backend.ts";
import { CHECKSUM_FILE, DATA_FILE } from "./format.ts";
import { PageSnapshot } from "./page-snapshot.ts";
import { PageSnapshotIntake } from "./page-snapshot-intake.ts";
import { readStore } from "./stored-state.ts";

const disk = new NodeDisk();

/** Changes rows of all sizes in several commits, so that pages become free. */
async function change(backend: Backend, random: SeededRandom, round: number): Promise<void> {
  for (let commit = 0; commit < 8; commit++) {
    for (let row = 0; row < 300; row++) {
      const key = Buffer.from(`key ${random.intBelow(1000)}`);
      const bytes = random.chance(5) ? random.intBelow(20_000) : random.intBelow(300);
      if (random.chance(20)) backend.delete("auth", key);
      else backend.put("auth", key, Buffer.alloc(bytes, commit));
    }
    backend.setConsistentIndex(round, 1);
    await backend.commit();
  }
}

function rowsOf(view: Pick<Backend, "scan">): Map<string, string> {
  const rows = new Map<string, string>();
  view.scan("auth", new Uint8Array(0), undefined, (keys, from, to, values, start, end) => {
    const value = Buffer.from(values.subarray(start, end)).toString("latin1");
    rows.set(Buffer.from(keys.subarray(from, to)).toString(), value);
    return true;
  });
  return rows;
}

/** The page snapshot with its hash, as it travels. */
function sent(pageSnapshot: PageSnapshot): Buffer {
  const bytes = Buffer.alloc(pageSnapshot.sizeBytes);
  pageSnapshot.read(bytes);
  const digest = createSha256();
  digest.update(bytes);
  return Buffer.concat([bytes, digest.finish()]);
}

/** Makes a store of the bytes, which arrive in pieces; returns its directory. */
function taken(bytes: Buffer, random: SeededRandom): string {
  const directory = tempDir();
  const file = disk.open(join(directory, DATA_FILE), "create");
  try {
    const intake = new PageSnapshotIntake(file, createSha256);
    for (let at = 0; at < bytes.length;) {
      const end = at + 1 + random.intBelow(random.chance(50) ? 10 : 100_000);
      intake.take(bytes.subarray(at, end));
      at = end;
    }
    intake.finish();
    writeFileSync(join(directory, CHECKSUM_FILE), intake.checksumFile());
    readStore(file).check((problem) => expect(problem).toBeUndefined());
  } finally {
    file.close();
  }
  return directory;
}

test("a page snapshot has one state without its free pages, whatever is written meanwhile", async () => {
  const random = new SeededRandom(7);
  const directory = tempDir();
  const backend = await openLmdbBackend(directory);
  await change(backend, random, 1);
  const rows = rowsOf(backend);
  const view = backend.pin();
  const pageSnapshot = new PageSnapshot(view.shared as SharedState);
  await change(backend, random, 2);
  const bytes = sent(pageSnapshot);
  view.close();
  expect(rowsOf(backend)).not.toEqual(rows);
  expect(bytes.length).toBeLessThan(backend.sizeBytes());
  await backend.close();

  const copy = await openLmdbBackend(taken(bytes, random));
  expect(copy.hasAllChecksums).toBe(true);
  expect(rowsOf(copy)).toEqual(rows);
  await change(copy, random, 2);
  await copy.close();
});

test("a page snapshot that is cut, too long or changed on its way is refused", async () => {
  const random = new SeededRandom(8);
  const directory = tempDir();
  const backend = await openLmdbBackend(directory);
  await change(backend, random, 1);
  const view = backend.pin();
  const bytes = sent(new PageSnapshot(view.shared as SharedState));
  view.close();
  await backend.close();
  const changed = Buffer.from(bytes);
  changed.writeUInt8(changed.readUInt8(bytes.length - 100) ^ 1, bytes.length - 100);
  expect(() => taken(bytes.subarray(0, -1), random)).toThrow("is incomplete");
  expect(() => taken(bytes.subarray(0, bytes.length >> 1), random)).toThrow("is incomplete");
  expect(() => taken(Buffer.concat([bytes, bytes]), random)).toThrow("is too long");
  expect(() => taken(changed, random)).toThrow("was corrupted in transit");
});
