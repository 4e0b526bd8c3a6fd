// SPDX-License-Identifier: Apache-2.0

import { expect, test, vi } from "vitest";
import { openMemoryBackend } from "../backend/index.ts";
import { MvccStore } from "./index.ts";
import { Rows } from "./rows.ts";

const KEY = Buffer.from("k");

/** A store in which the key has the version N at revision N + 1. */
function storeWith(versions: number) {
  const backend = openMemoryBackend();
  const store = new MvccStore(backend);
  for (let version = 1; version <= versions; version++) {
    const txn = store.write();
    txn.put(KEY, Buffer.from(`${version}`), 0n);
    txn.end();
  }
  return { backend, store };
}

test("any of 4,000 versions is found in a logarithmic number of lookups", () => {
  const { backend, store } = storeWith(4000);
  const get = vi.spyOn(backend, "get");
  let most = 0;
  for (let version = 1; version <= 4000; version += 7) {
    get.mockClear();
    expect(store.viewAt(KEY, version + 1)?.version).toBe(version);
    most = Math.max(most, get.mock.calls.length);
  }
  expect(most).toBeLessThanOrEqual((12 * 12) / 2);
});

test.each([2, 3, 4, 5])("the version before the %ith needs no row for keys only", (versions) => {
  const { backend, store } = storeWith(versions);
  const [get, lentAt] = [vi.spyOn(backend, "get"), vi.spyOn(Rows.prototype, "lentAt")];
  const found = store.range(KEY, Buffer.from("l"), {
    revision: versions,
    limit: 0,
    keysOnly: true,
  });
  expect(found).toMatchObject({
    kvs: [{ createRevision: 2, modRevision: versions, version: versions - 1 }],
  });
  expect([get.mock.calls.filter(([table]) => table === "key"), lentAt.mock.calls]).toEqual([
    [],
    [],
  ]);
  lentAt.mockRestore();
});
