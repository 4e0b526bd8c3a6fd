// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import * as fc from "fast-check";
import { expect, test } from "vitest";
import { openMemoryBackend } from "../backend/index.ts";
import { MvccStore } from "./index.ts";

const ALL = Uint8Array.of(0);
const key = fc.constantFrom("a", "b", "c", "d").map((name) => Buffer.from(name));
/** Without a size, it deletes from the key on. */
const change = fc.record({
  key,
  size: fc.constantFrom(undefined, 0, 10, 3000),
  lease: fc.constantFrom(0n, 7n),
});
const changes = fc.array(change, { size: "medium" });

type Change = typeof change extends fc.Arbitrary<infer T> ? T : never;

function apply(store: MvccStore, { key, size, lease }: Change) {
  const txn = store.write();
  if (size === undefined) txn.deleteRange(key, ALL);
  else txn.put(key, Buffer.alloc(size, `${store.currentRevision}`), lease);
  return txn.end().events;
}

const text = (bytes: Uint8Array | undefined) => bytes && Buffer.from(bytes).toString("latin1");

test("a store without history has the events, replaced pairs and keys of one with it", async () => {
  const property = fc.property(changes, changes, async (imported, later) => {
    const [whole, backend] = [new MvccStore(openMemoryBackend()), openMemoryBackend()];
    const base = new MvccStore(backend);
    for (const each of imported) for (const store of [whole, base]) apply(store, each);
    await backend.commit();
    const store = new MvccStore(backend, { keepsHistory: false });
    for (const each of later) {
      const expected = apply(whole, each).map(({ kv, key, main }) =>
        [kv, whole.getAt(key, main - 1)].map(text),
      );
      expect(apply(store, each).map(({ kv, replaced }) => [kv, replaced].map(text))).toEqual(
        expected,
      );
    }
    const stateOf = (one: MvccStore) => [
      [..."abcd"].map((name) => text(one.getAt(Buffer.from(name), one.currentRevision))),
      one.keysOfLease(7n).map(text),
    ];
    expect(stateOf(store)).toEqual(stateOf(whole));
  });
  await fc.assert(property, { seed: 1 });
});
