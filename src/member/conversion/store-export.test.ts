// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { createHash } from "node:crypto";
import { readdirSync, renameSync } from "node:fs";
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { describe, expect, onTestFinished, test } from "vitest";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { isThorough, sampleOf } from "../../../test/support/harness/thorough.ts";
import { type Backend, openLmdbBackend } from "../../core/backend/index.ts";
import { BoltReader, checkBolt } from "../../core/bolt/index.ts";
import { MemoryFile } from "../../core/bolt/testing/memory-file.ts";
import { writeDatabase } from "../../core/etcd-db/index.ts";
import { MvccStore } from "../../core/mvcc/index.ts";
import { type ExportForm, exportRows, StoreExport } from "./index.ts";
import type { StartedExport } from "./store-export.ts";

const ROWS = 1500;

/** Rewrites all rows, 1.5 MB. */
async function rewrite(backend: Backend, round: number): Promise<void> {
  for (let at = 0; at < ROWS; at++) {
    backend.put("auth", Buffer.from(String(at).padStart(6, "0")), Buffer.alloc(1000, round));
  }
  await backend.commit();
}

async function filledStore() {
  const directory = tempDir();
  const backend = await openLmdbBackend(join(directory, "store"));
  const state = { isOpen: true };
  onTestFinished(() => (state.isOpen ? backend.close() : undefined));
  const store = new MvccStore(backend);
  for (const valueBytes of [10, 700_000, 3000]) {
    const txn = store.write();
    txn.put(Buffer.from("k"), new Uint8Array(valueBytes), 0n);
    txn.end();
  }
  await rewrite(backend, 0);
  return { backend, directory, state };
}

function start(backend: Backend, form: ExportForm, diskFreeBytes = () => 1e12) {
  return StoreExport.start(backend, { form, chunkBytes: 32_768 }, diskFreeBytes);
}

async function readAll({ export: started, sizeBytes }: StartedExport): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let chunk = await started.next();
  for (; chunk.kind === "chunk"; chunk = await started.next()) {
    // Further chunks are prepared meanwhile, but not in this chunk's memory.
    await nextTurn();
    chunks.push(Buffer.from(chunk.bytes));
  }
  started.close();
  const bytes = Buffer.concat(chunks);
  expect(bytes.length).toBe(sizeBytes);
  expect(Buffer.from(chunk.hash)).toEqual(createHash("sha256").update(bytes).digest());
  return bytes;
}

test("a streamed database equals one that is written to a file, and needs none", async () => {
  const { backend, directory } = await filledStore();
  const file = new MemoryFile();
  const { sizeBytes } = writeDatabase(file, (writer) => exportRows(backend, writer));
  expect(checkBolt(new BoltReader(file)).findings).toEqual([]);
  const started = await start(backend, "database");
  expect([started.revision, readdirSync(directory)]).toEqual([4, ["store"]]);
  const expected = Buffer.alloc(sizeBytes);
  file.readInto(expected, 0);
  expect((await readAll(started)).equals(expected)).toBe(true);
});

describe.each(["database", "pages"] as const)("an export as %s", (form) => {
  test("is the pinned state, although the store is written, defragmented and replaced", async () => {
    const { backend, directory } = await filledStore();
    const expected = await readAll(await start(backend, form));
    const started = await start(backend, form);
    for (const round of sampleOf([1, 2, 3], 2)) await rewrite(backend, round);
    await backend.defragment();
    const second = await start(backend, form);
    const path = join(directory, "store");
    const open = (): Promise<Backend> => {
      renameSync(path, `${path}.old`);
      return openLmdbBackend(path);
    };
    await backend.replace(open, () => {});
    await rewrite(backend, 4);
    expect((await readAll(started)).equals(expected)).toBe(true);
    expect((await readAll(second)).includes(Buffer.alloc(1000, 3))).toBe(true);
  });

  test("fails if the store is closed, also when another file gets its descriptor", async () => {
    const { backend, state } = await filledStore();
    const started = await start(backend, form);
    state.isOpen = false;
    await backend.close();
    const other = await openLmdbBackend(join(tempDir(), "store"));
    await rewrite(other, 1);
    await expect(readAll(started)).rejects.toThrow(/page \d+/);
    started.export.close();
    await other.close();
  });

  test("that nobody reads ends before the disk is full, and the file stops growing", async () => {
    const { backend } = await filledStore();
    const checked = Promise.withResolvers<void>();
    const started = await start(backend, form, () => {
      checked.resolve();
      return 100_000;
    });
    await rewrite(backend, 1);
    await checked.promise;
    await expect(readAll(started)).rejects.toThrow("its disk is almost full");
    for (let round = 2; round <= 5; round++) await rewrite(backend, round);
    const sizeBytes = backend.sizeBytes();
    for (let round = 6; round <= (isThorough ? 11 : 9); round++) await rewrite(backend, round);
    expect(backend.sizeBytes()).toBeLessThan(1.5 * sizeBytes);
  });

  test("that is closed rejects further requests", async () => {
    const started = await start((await filledStore()).backend, form);
    started.export.close();
    await expect(readAll(started)).rejects.toThrow("thread was stopped");
  });
});
