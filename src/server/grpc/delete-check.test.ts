// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import {
  Compare_CompareResult,
  DeleteRangeRequest,
  PutRequest,
  TxnRequest,
} from "../../api/gen/etcdserverpb.ts";
import { rpcErrors } from "../../api/rpc-errors.ts";
import type { Request } from "../../core/apply/index.ts";
import { openMemoryBackend } from "../../core/backend/index.ts";
import { MvccStore } from "../../core/mvcc/index.ts";
import type { UnaryCall } from "../h2/index.ts";
import { type ReadWaiter, Slices } from "../replica/index.ts";
import { DeleteCheck, type DeleteCheckOptions } from "./delete-check.ts";

const BYTES_MAX = 2_200_000;

/** Keys below `a/`, in this order. */
const keys = (first: number, count: number, length: number): string[] =>
  Array.from({ length: count }, (_, at) =>
    `a/${String(first + at).padStart(6, "0")}`.padEnd(length, "k"),
  );

function storeOf(stored: readonly string[], lease = 0n): MvccStore {
  const store = new MvccStore(openMemoryBackend());
  const txn = store.write();
  for (const key of stored) txn.put(Buffer.from(key), Buffer.of(), lease);
  txn.end();
  return store;
}

function checkOf(store: MvccStore, options: Partial<DeleteCheckOptions> = {}): DeleteCheck {
  const slices = new Slices({ monotonicMs: () => 0, unixMs: () => 0 }, setImmediate);
  const access = { write: () => undefined };
  const replica = { read: (waiter: ReadWaiter) => waiter.serve() };
  const limit = () => ({ bytes: BYTES_MAX });
  return new DeleteCheck({ store, slices, replica, access, limit, ...options });
}

/** "proposed", or the error for a delete from `first` to the end of `a/`. */
function outcome(
  store: MvccStore,
  first = "a/",
  options: Partial<DeleteCheckOptions> = {},
): Promise<string> {
  const range = { key: Buffer.from(first), rangeEnd: Buffer.from("a0") };
  const request: Request = { kind: "deleteRange", deleteRange: DeleteRangeRequest.create(range) };
  return outcomeOf(checkOf(store, options), request);
}

function outcomeOf(deletes: DeleteCheck, request: Request): Promise<string> {
  return new Promise((resolve) => {
    const call = { fail: (_: number, text: string) => resolve(text) } as unknown as UnaryCall;
    if (deletes.concerns(request)) deletes.check(call, request, () => resolve("proposed"));
    else resolve("proposed");
  });
}

test("few but long keys are checked too, and a short first key does not hide them", async () => {
  const stored = storeOf(["a/", ...keys(0, 500, 1500)]);
  expect(await outcome(stored)).toMatch(/deleting 501 keys .* about 6 MiB/);
  expect(await outcome(stored, "a/000400")).toBe("proposed");
  expect(await outcome(stored, "a/z")).toBe("proposed");
});

test("one long first key does not make a delete of short ones fail", async () => {
  expect(await outcome(storeOf([...keys(0, 1, 1500), ...keys(1, 4000, 20)]))).toBe("proposed");
  expect(await outcome(storeOf(keys(0, 5000, 20)))).toContain("at most 4583 keys per request");
});

/** Deletes all of `a/` in a nested transaction if the key `flag` exists. */
function deleteIfFlag(): Request & { kind: "txn" } {
  const compare = [{ key: Buffer.from("flag"), result: Compare_CompareResult.GREATER, version: 0 }];
  const requestDeleteRange = { key: Buffer.from("a/"), rangeEnd: Buffer.from("a0") };
  const success = [{ requestTxn: { compare, success: [{ requestDeleteRange }] } }];
  return { kind: "txn", txn: TxnRequest.decode(TxnRequest.encode({ success })) };
}

test("a transaction that does not take its oversized branch is proposed unchanged", async () => {
  const request = deleteIfFlag();
  expect(await outcomeOf(checkOf(storeOf(keys(0, 5000, 20))), request)).toBe("proposed");
  expect(request).toEqual(deleteIfFlag());
});

test("the compares see the writes that the member applies before the read index", async () => {
  const store = storeOf(keys(0, 5000, 20));
  const read = (waiter: ReadWaiter): void => {
    const txn = store.write();
    txn.put(Buffer.from("flag"), Buffer.of(), 0n);
    txn.end();
    waiter.serve();
  };
  const deletes = checkOf(store, { replica: { read } });
  expect(await outcomeOf(deletes, deleteIfFlag())).toMatch(/deleting 5000 keys/);
});

test("permissions are left to the entry, and the size is not told without them", async () => {
  const access = { write: () => rpcErrors.permissionDenied };
  expect(await outcome(storeOf(keys(0, 5000, 20)), "a/", { access })).toBe("proposed");
});

test("a large delete waits for a large change in the write buffer, and a small one does not", async () => {
  const store = storeOf(keys(0, 5000, 20));
  const asked = Promise.withResolvers<() => boolean>();
  const waited = Promise.withResolvers<void>();
  const until = (holds: () => boolean): Promise<void> => {
    asked.resolve(holds);
    return waited.promise;
  };
  expect(await outcome(store, "a/002000", { until })).toBe("proposed");
  const txn = store.write();
  txn.deleteRange(Buffer.from("a/"), Buffer.from("a/001000"));
  const ended: string[] = [];
  const large = outcome(store, "a/002000", { until }).then(() => ended.push("large"));
  const holds = await asked.promise;
  await outcome(store, "a/004900", { until }).then(() => ended.push("small"));
  expect([ended, holds()]).toEqual([["small"], false]);
  txn.end();
  expect(holds()).toBe(true);
  waited.resolve();
  await large;
});

test("a lease takes as many keys as can be deleted at once, and its keys stay writable", () => {
  const store = storeOf(keys(0, 3054, 20), 7n);
  const [old = "", one = "", two = ""] = keys(3053, 3, 20);
  const put = (key: string, lease = 7n) => PutRequest.create({ key: Buffer.from(key), lease });
  const refusal = (...puts: PutRequest[]): string | undefined => {
    const failure = puts.map((requestPut) => ({ requestTxn: { success: [{ requestPut }] } }));
    const txn = TxnRequest.decode(TxnRequest.encode({ failure }));
    const [first] = puts;
    const request: Request =
      puts.length === 1 && first ? { kind: "put", put: first } : { kind: "txn", txn };
    return checkOf(store).fullLease({} as UnaryCall, request)?.message;
  };
  expect(refusal(put(one))).toBeUndefined();
  expect(refusal(put(one), put(two))).toMatch(/lease 0000000000000007 has 3054 keys.* 3 MiB/);
  const txn = store.write();
  txn.put(Buffer.from(one), Buffer.of(), 7n);
  txn.end();
  expect(refusal(put(two))).toContain("has 3055 keys");
  expect([refusal(put(old)), refusal(put(two, 8n))]).toEqual([undefined, undefined]);
});

test("long keys count also after many short ones", async () => {
  expect(await outcome(storeOf([...keys(0, 1000, 10), ...keys(1000, 1000, 300)]))).toContain(
    "deleting 2000 keys",
  );
});

test("the values that a transaction copies count three times, and the store reports them once", async () => {
  const reports: number[][] = [];
  const largeChange = {
    bytesMax: BYTES_MAX,
    report: (...facts: number[]) => void reports.push(facts),
  };
  const store = new MvccStore(openMemoryBackend(), { largeChange });
  const names = keys(0, 10, 10).map((key) => Buffer.from(key));
  for (const count of [7, 10]) {
    const txn = store.write();
    for (const key of names.slice(0, count)) txn.put(key, Buffer.alloc(100_000), 0n);
    txn.end();
  }
  expect(reports).toEqual([[3, 7]]);
  const copying = (count: number) => {
    const success = names
      .slice(0, count)
      .map((key) => ({ requestPut: { key, ignoreValue: true } }));
    const txn = TxnRequest.decode(TxnRequest.encode({ success: [{ requestTxn: { success } }] }));
    return outcomeOf(checkOf(store), { kind: "txn", txn });
  };
  expect(await copying(7)).toBe("proposed");
  expect(await copying(8)).toMatch(/copies values with ignore_value, and needs about 3 MiB/);
});

test("the store reports a large delete before it has ended", () => {
  const reports: number[] = [];
  const largeChange = {
    bytesMax: 4800,
    report: (_: number, changes: number) => void reports.push(changes),
  };
  const store = new MvccStore(openMemoryBackend(), { largeChange });
  const txn = store.write();
  for (const key of keys(0, 50, 20)) txn.put(Buffer.from(key), Buffer.of(), 0n);
  txn.end();
  store.write().deleteRange(Buffer.from("a/"), Buffer.from("a0"));
  expect(reports).toEqual([11]);
});
