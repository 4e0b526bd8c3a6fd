// SPDX-License-Identifier: Apache-2.0

import { expect, onTestFinished, test } from "vitest";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { openLmdbBackend, openLmdbView } from "../backend/index.ts";
import { INLINE_BYTES_MAX, MvccStore, readCommittedPairs, type WriteTxn } from "./index.ts";

const KEYS = 300;
const key = (at: number): Buffer => Buffer.from(`k${String(at).padStart(4, "0")}`);
const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString("latin1");

/** A store with small values, which are in the index, and large ones, which are not. */
async function filledStore() {
  const directory = tempDir();
  const backend = await openLmdbBackend(directory);
  onTestFinished(() => backend.close());
  const store = new MvccStore(backend);
  const write = (change: (txn: WriteTxn) => void): number => {
    const txn = store.write();
    change(txn);
    return txn.end().revision;
  };
  const putEach = (step: number): number =>
    write((txn) => {
      for (let at = 0; at < KEYS; at += step) {
        const size = [10, 2 * INLINE_BYTES_MAX, 10, 20][(at + step) % 4] ?? 0;
        txn.put(key(at), Buffer.alloc(at === 105 ? 200_000 : size, `${at} ${step}`), 0n);
      }
    });
  const commit = async (): Promise<void> => {
    backend.wantIndex();
    await backend.commit();
  };
  const read = (revision: number, to?: Uint8Array): string[] | undefined => {
    const view = openLmdbView(directory);
    const pairs: string[] = [];
    const count = readCommittedPairs(view, { from: key(5), to, revision }, (bytes, start, end) => {
      pairs.push(text(bytes.subarray(start, end)));
    });
    view.close();
    expect(pairs).toHaveLength(count ?? 0);
    return count === undefined ? undefined : pairs;
  };
  putEach(1);
  await commit();
  return { backend, store, write, putEach, commit, read };
}

test("the store on disk has the pairs of each revision", async () => {
  const { store, write, putEach, commit, read } = await filledStore();
  putEach(3);
  write((txn) => txn.deleteRange(key(20), key(250)));
  putEach(7);
  putEach(5);
  write((txn) => txn.deleteRange(key(280), key(KEYS)));
  await commit();
  for (let revision = 2; revision <= store.currentRevision; revision++) {
    for (const to of [key(200), undefined]) {
      const range = store.range(key(5), to ?? Uint8Array.of(0), { revision, limit: 0 });
      const pairs = range.kind === "ok" ? range.kvs.map(({ bytes }) => text(bytes)) : [];
      expect(pairs.length).toBeGreaterThan(0);
      expect(read(revision, to)).toEqual(pairs);
    }
  }
});

test("nothing is read at a revision that is not on disk, or from an index behind the rows", async () => {
  const { backend, putEach, commit, read } = await filledStore();
  const revision = putEach(2);
  expect(read(revision)).toBeUndefined();
  await backend.commit();
  expect(read(revision - 1)).toBeUndefined();
  await commit();
  expect(read(revision - 1)).toHaveLength(KEYS - 5);
});

test("nothing is read at a compacted revision", async () => {
  const { store, putEach, commit, read } = await filledStore();
  const revision = putEach(2);
  store.compact(revision);
  await commit();
  expect(read(revision - 1)).toBeUndefined();
  expect(read(revision)).toHaveLength(KEYS - 5);
});
