// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, test } from "vitest";
import { encodeRevision } from "../../base/revision-key.ts";
import { type Backend, INDEX_OPERATIONS, openMemoryBackend, type Table } from "../backend/index.ts";
import { MvccStore } from "./store.ts";

const bytes = (text: string): Buffer => Buffer.from(text, "latin1");
const NO_END = new Uint8Array(0);
const LEASED = "\0\0\0\0\0\0\0\x07leased";

/** Revisions: 2 and 3 small, 4 large, 5 leased, 6 and 7 gone, 8 and 9 large again. */
function opened(): { backend: Backend; store: MvccStore } {
  const backend = openMemoryBackend();
  const store = new MvccStore(backend);
  const change = (key: string, value?: string, lease = 0n): void => {
    const txn = store.write();
    if (value === undefined) txn.deleteRange(bytes(key), NO_END);
    else txn.put(bytes(key), bytes(value), lease);
    txn.end();
  };
  change("small", "replicas=2");
  change("small", "replicas=3");
  change("large", "x".repeat(1500));
  change("leased", "v", 7n);
  change("gone", "v");
  change("gone");
  change("large", "y".repeat(1500));
  change("large", "z".repeat(1500));
  return { backend, store };
}

function checkAll(store: MvccStore): void {
  for (const check = store.beginIndexCheck(); check.step(););
}

const edit =
  (table: Table, key: string, change: (row: string) => string, newKey = key) =>
  (backend: Backend): void => {
    const row = Buffer.from(backend.getCopy(table, bytes(key)) ?? []).toString("latin1");
    backend.delete(table, bytes(key));
    backend.put(table, bytes(newKey), bytes(change(row)));
  };
const same = (row: string): string => row;
const remove = (table: Table, key: Uint8Array) => (backend: Backend) => backend.delete(table, key);

test.each<[string, (backend: Backend) => void, string]>([
  [
    "value",
    edit("head", "small", (row) => row.replace("=3", "=7")),
    "head: the entry of revision 3_0 differs",
  ],
  [
    "key",
    edit("head", "small", same, "smalm"),
    "head: the entry of revision 3_0 is not stored under its key",
  ],
  [
    "version",
    edit("head", "large", (row) => row.replace(" \x03", " \x02")),
    "head: the entry of revision 9_0 differs",
  ],
  [
    "encoding",
    edit("head", "small", (row) => row.slice(0, -3)),
    "head: a row is no key-value pair",
  ],
  ["lost entry", remove("head", bytes("small")), "head: revision 2_0 is missing from the index"],
  ["lost tombstone", remove("grave", bytes("gone")), "revision 6_0 is missing from the index"],
  [
    "lost lease key",
    remove("leaseKeys", bytes(LEASED)),
    "leaseKeys: the key of revision 5_0 is missing",
  ],
  [
    "extra lease key",
    (backend) => backend.put("leaseKeys", bytes(LEASED.replace("\x07", "\x08")), bytes("leased")),
    "lease 0000000000000008 lists a key",
  ],
  [
    "lost current row",
    remove("key", encodeRevision(9, 0, false)),
    "table key: revision 9_0 is missing",
  ],
  [
    "lost earlier row",
    remove("key", encodeRevision(2, 0, false)),
    "table key: revision 2_0 is missing",
  ],
])("the check finds a difference between index and rows: %s", (_name, corrupt, problem) => {
  const { backend, store } = opened();
  checkAll(store);
  corrupt(backend);
  expect(() => checkAll(store)).toThrow(problem);
  expect(backend.finding).toMatchObject({
    isMismatch: true,
    message: expect.stringContaining(problem),
  });
  expect(() => store.head(bytes("leased"))).not.toThrow();
});

test.each([
  ["the current value", 9, 0],
  ["the value at a revision", 4, 4],
  ["a link to an earlier value", 8, 4],
])("a read fails if the row with %s is missing", (_name, missing, revision) => {
  const { backend, store } = opened();
  backend.delete("key", encodeRevision(missing, 0, false));
  const read = () => store.range(bytes("large"), NO_END, { revision, limit: 0 });
  expect(read).toThrow(`table key: revision ${missing}_0 is missing`);
  expect(backend.finding?.message).toContain("is missing");
});

test("a difference is reported with its key", () => {
  const { backend, store } = opened();
  edit("head", "small", (row) => row.replace("=3", "=7"))(backend);
  expect(() => checkAll(store)).toThrow('differs from its row (key "small")');
});

test("keys that are added ahead of a pass do not count towards its pace", () => {
  const bytesWith = (added: number): number => {
    const { store } = opened();
    const check = store.beginIndexCheck();
    const txn = store.write();
    for (let at = 0; at < added; at++) txn.put(bytes(`new${at}`), bytes("v"), 7n);
    txn.end();
    while (check.step());
    return check.bytes;
  };
  expect(bytesWith(500)).toBe(bytesWith(0));
});

test("after a large delete, a pass requests the flush of the index that it waits for", async () => {
  const backend = openMemoryBackend(undefined, { indexOperations: 10 * INDEX_OPERATIONS });
  const store = new MvccStore(backend);
  const puts = store.write();
  for (let at = 0; at < INDEX_OPERATIONS / 2; at++) puts.put(bytes(`k${at}`), NO_END, 0n);
  puts.end();
  const deletes = store.write();
  deletes.deleteRange(bytes("k"), bytes("l"));
  deletes.end();
  await backend.commit();
  const check = store.beginIndexCheck();
  check.step();
  expect([check.isWaiting, backend.wantsCommit]).toEqual([true, true]);
  await backend.commit();
  await backend.indexWritten();
  check.step();
  expect(check.isWaiting).toBe(false);
});
