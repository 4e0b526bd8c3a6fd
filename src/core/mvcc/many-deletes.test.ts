// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, onTestFinished, test } from "vitest";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { openLmdbBackend } from "../backend/index.ts";
import { INDEX_OPERATIONS } from "../backend/limits.ts";
import { MvccStore } from "./index.ts";

const KEYS = INDEX_OPERATIONS / 2;
const key = (at: number): Uint8Array => Buffer.from(`k${String(at).padStart(6, "0")}`);
const [FIRST, END] = [Buffer.from("k"), Buffer.from("l")];

/** Reads all keys in slices of 1,000 rows. */
function list(store: MvccStore, revision: number) {
  const reader = store.reader(FIRST, END, { revision, keysOnly: true, holds: false });
  if (typeof reader === "string") throw new Error(reader);
  const keys: string[] = [];
  let slices = 0;
  for (; !reader.done; slices++) {
    const kvs = reader.read({ rows: 1000, pairs: KEYS, bytes: 1e9 });
    if (kvs === "compacted") throw new Error(kvs);
    keys.push(...kvs.map((pair) => Buffer.from(pair.key).toString()));
  }
  return { keys, slices };
}

test.for([true, false])(
  "a list right after a large delete does not pass each key; in the file: %s",
  async (isInFile) => {
    const backend = await openLmdbBackend(tempDir());
    onTestFinished(() => backend.close());
    const store = new MvccStore(backend);
    const write = (change: (txn: ReturnType<MvccStore["write"]>) => void): void => {
      const txn = store.write();
      change(txn);
      txn.end();
    };
    write((txn) => {
      for (let at = 0; at < KEYS; at++) txn.put(key(at), FIRST, 0n);
    });
    if (isInFile) {
      backend.wantIndex();
      await backend.commit();
      await backend.indexWritten();
    }
    const before = store.currentRevision;
    write((txn) => txn.deleteRange(FIRST, END));
    expect(store.hasLargeChange).toBe(true);
    // The first read also puts the deletes into order.
    expect(list(store, before).keys).toHaveLength(KEYS);
    expect(list(store, 0)).toEqual({ keys: [], slices: 1 });
    write((txn) => txn.put(key(20_000), FIRST, 0n));
    expect(list(store, 0).keys).toEqual(["k020000"]);
  },
);
