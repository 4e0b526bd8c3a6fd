// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { openMemoryBackend } from "../backend/index.ts";
import { MvccStore } from "./index.ts";

const KEY = Buffer.from("key");

/** Creates a key, deletes it, compacts, and creates it again at revision 5. */
async function checksumOfRecreated(value: string, { hasCompacted }: { hasCompacted: boolean }) {
  const backend = openMemoryBackend();
  const store = new MvccStore(backend);
  const write = (change: (txn: ReturnType<MvccStore["write"]>) => void): void => {
    const txn = store.write();
    change(txn);
    txn.end();
  };
  write((txn) => txn.put(KEY, Buffer.from("old"), 0n));
  write((txn) => txn.deleteRange(KEY, Buffer.alloc(0)));
  write((txn) => txn.put(Buffer.from("other"), Buffer.from("value"), 0n));
  store.compact(4);
  while (hasCompacted && !store.compactStep({ maxOperations: 1000 }).done) {
    backend.wantIndex();
    await backend.commit();
  }
  write((txn) => txn.put(KEY, Buffer.from(value), 0n));
  return store.firstRowChecksum(5);
}

test("the checksum of a write does not depend on how far a member had compacted", async () => {
  const checksum = await checksumOfRecreated("new", { hasCompacted: true });
  expect(checksum).toBeDefined();
  expect(await checksumOfRecreated("new", { hasCompacted: false })).toBe(checksum);
  expect(await checksumOfRecreated("NEW", { hasCompacted: true })).not.toBe(checksum);
});
