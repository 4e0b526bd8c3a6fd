// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { UNSYNCED_BYTES_MAX } from "../../base/contracts/disk.ts";
import { openLmdbBackend, PageSnapshot, type SharedState } from "../../core/backend/index.ts";
import { EMPTY_CONF_STATE } from "../../core/raft/index.ts";
import { NodeDisk } from "../../platform/node-disk.ts";
import { createSha256 } from "../../platform/sha256.ts";
import { dataPaths } from "./data-dir.ts";
import { receiveStore } from "./received-store.ts";

const disk = new NodeDisk();

/** The page snapshot of a store that ends at this entry, as it arrives. */
async function pageSnapshotOf(index: number): Promise<Buffer> {
  const directory = tempDir();
  const backend = await openLmdbBackend(directory);
  backend.put("auth", Buffer.from("a"), Buffer.from("b"));
  backend.setConsistentIndex(index, 1);
  await backend.commit();
  const view = backend.pin();
  const pageSnapshot = new PageSnapshot(view.shared as SharedState);
  const bytes = Buffer.alloc(pageSnapshot.sizeBytes);
  pageSnapshot.read(bytes);
  view.close();
  await backend.close();
  const digest = createSha256();
  digest.update(bytes);
  return Buffer.concat([bytes, digest.finish()]);
}

async function* arriving(bytes: Buffer): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += 10_000) yield bytes.subarray(at, at + 10_000);
}

test("a page snapshot becomes a store, unless it is incomplete or of another entry", async () => {
  const paths = dataPaths(tempDir(), undefined);
  disk.makeDirectory(paths.snap, 0o700);
  const metadata = { index: 7, term: 1, confState: EMPTY_CONF_STATE };
  const receive = (bytes: Buffer) => {
    const state = { isPageSnapshot: true, bytes: arriving(bytes) };
    return receiveStore(
      disk,
      paths,
      { snapshot: { data: new Uint8Array(0), metadata }, term: 1 },
      state,
      0,
    );
  };
  const bytes = await pageSnapshotOf(7);
  await expect(receive(bytes.subarray(0, -9))).rejects.toThrow("is incomplete");
  await expect(receive(await pageSnapshotOf(8))).rejects.toThrow(
    "ends at entry 8, its snapshot is of",
  );
  expect(disk.list(paths.snap)).toEqual([]);
  expect(await receive(bytes)).toEqual({
    bytes: bytes.length,
    snapshot: { data: new Uint8Array(0), metadata },
  });
  const received = join(paths.snap, "store.received-0000000000000007");
  const backend = await openLmdbBackend(received);
  expect(Buffer.from(backend.getCopy("auth", Buffer.from("a")) ?? []).toString()).toBe("b");
  expect(backend.hasAllChecksums).toBe(true);
  await backend.close();
});

test.each([
  ["a page snapshot", true, "store.receiving/data.mdb"],
  ["a database", false, "tmp-received"],
])(
  "%s is synced while it arrives, and deleted in the background",
  async (_, isPageSnapshot, name) => {
    const paths = dataPaths(tempDir(), undefined);
    const watched = new NodeDisk();
    watched.makeDirectory(paths.snap, 0o700);
    const syncs = vi.fn(async () => {});
    vi.spyOn(watched, "open").mockImplementation((...args) =>
      Object.assign(disk.open(...args), { write: () => {}, datasync: syncs }),
    );
    const removals = vi.spyOn(watched, "removeFileAsync");
    async function* broken(): AsyncGenerator<Uint8Array> {
      // A run of 65,536 pages.
      yield Uint8Array.of(0, 0, 0, 0, 0, 0, 1, 0);
      for (let part = 0; part < 2; part++) yield new Uint8Array(UNSYNCED_BYTES_MAX);
      throw new Error("the connection broke");
    }
    const metadata = { index: 7, term: 1, confState: EMPTY_CONF_STATE };
    const state = { isPageSnapshot, bytes: broken() };
    await expect(
      receiveStore(
        watched,
        paths,
        { snapshot: { data: new Uint8Array(0), metadata }, term: 1 },
        state,
        0,
      ),
    ).rejects.toThrow("the connection broke");
    expect(syncs).toHaveBeenCalledTimes(2);
    expect(removals.mock.calls).toEqual([[join(paths.snap, name)]]);
    expect(disk.list(paths.snap)).toEqual([]);
  },
);
