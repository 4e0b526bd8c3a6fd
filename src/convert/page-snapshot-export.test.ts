// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, test } from "vitest";
import { tempDir } from "../../test/support/harness/temp-dir.ts";
import { type Backend, openLmdbBackend, type SharedState } from "../core/backend/index.ts";
import { NodeDisk } from "../platform/node-disk.ts";
import { StoreExport } from "./index.ts";
import { PageSnapshotExport } from "./page-snapshot-export.ts";
import { TemporaryFile } from "./temporary-file.ts";

const disk = new NodeDisk();
const ROWS = 3000;

/** Rewrites all rows, 3 MB. */
async function rewrite(backend: Backend, round: number): Promise<void> {
  for (let at = 0; at < ROWS; at++) {
    backend.put("auth", Buffer.from(String(at).padStart(6, "0")), Buffer.alloc(1000, round));
  }
  await backend.commit();
}

async function storeOf(): Promise<{ backend: Backend; path: string }> {
  const directory = tempDir();
  const store = join(directory, "store");
  const backend = await openLmdbBackend(store);
  await rewrite(backend, 0);
  return { backend, path: join(directory, "tmp-export") };
}

/** The page snapshot, read in pieces with other work in between. */
async function pageSnapshotOf(exported: PageSnapshotExport): Promise<Buffer> {
  const pieces: Buffer[] = [];
  for (let left = exported.sizeBytes; left > 0; ) {
    const piece = Buffer.alloc(Math.min(left, 100_000));
    exported.read(piece);
    left -= piece.length;
    pieces.push(piece);
    await nextTurn();
  }
  return Buffer.concat(pieces);
}

test("a slow reader gets the same page snapshot from a copy", async () => {
  const { backend, path } = await storeOf();
  const exported = (readingMsMax?: number): PageSnapshotExport => {
    const { shared, close } = backend.pin();
    return new PageSnapshotExport(
      shared as SharedState,
      close,
      new TemporaryFile(disk, path),
      readingMsMax,
    );
  };
  const [quick, slow] = [exported(), exported(0)];
  const [one, other] = await Promise.all([pageSnapshotOf(quick), pageSnapshotOf(slow)]);
  expect(one.equals(other)).toBe(true);
  await backend.close();
});

test("after a page snapshot that nobody reads to its end, the store uses its free pages again", async () => {
  const { backend, path } = await storeOf();
  const order = { form: "pages", path, chunkBytes: 100_000 } as const;
  const { export: started } = await StoreExport.start(backend, order);
  await started.next();
  started.close();
  await expect(
    (async () => {
      while ((await started.next()).kind !== "end");
    })(),
  ).rejects.toThrow("thread was stopped");
  for (let round = 1; round <= 4; round++) await rewrite(backend, round);
  const sizeBytes = backend.sizeBytes();
  for (let round = 5; round <= 10; round++) await rewrite(backend, round);
  expect(backend.sizeBytes()).toBeLessThan(1.5 * sizeBytes);
  await backend.close();
});
