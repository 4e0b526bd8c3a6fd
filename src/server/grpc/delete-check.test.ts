// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { DeleteRangeRequest } from "../../api/gen/etcdserverpb.ts";
import { type RpcError, rpcErrors } from "../../api/rpc-errors.ts";
import type { Request } from "../../core/apply/index.ts";
import { openMemoryBackend } from "../../core/backend/index.ts";
import { MvccStore } from "../../core/mvcc/index.ts";
import type { UnaryCall } from "../h2/index.ts";
import { Slices } from "../replica/index.ts";
import { DeleteCheck } from "./delete-check.ts";

const BYTES_MAX = 4 * 1024 * 1024;

/** Keys below `a/`, in this order. */
const keys = (first: number, count: number, length: number): string[] =>
  Array.from({ length: count }, (_, at) =>
    `a/${String(first + at).padStart(6, "0")}`.padEnd(length, "k"),
  );

/** "proposed", or the error for a delete of the prefix. */
function outcome(stored: readonly string[], prefix = "a/", refusal?: RpcError): Promise<string> {
  const store = new MvccStore(openMemoryBackend());
  const txn = store.write();
  for (const key of stored) txn.put(Buffer.from(key), Buffer.of(), 0n);
  txn.end();
  const slices = new Slices({ monotonicMs: () => 0, unixMs: () => 0 }, setImmediate);
  const access = { write: () => refusal };
  const deletes = new DeleteCheck({ store, slices, access, bytesMax: BYTES_MAX });
  const range = { key: Buffer.from(prefix), rangeEnd: Buffer.from("a0") };
  const request: Request = { kind: "deleteRange", deleteRange: DeleteRangeRequest.create(range) };
  return new Promise((resolve) => {
    const call = { fail: (_: number, text: string) => resolve(text) } as unknown as UnaryCall;
    if (deletes.concerns(request)) deletes.check(call, request, () => resolve("proposed"));
    else resolve("proposed");
  });
}

test("few but long keys are checked too, and a short first key does not hide them", async () => {
  const stored = ["a/", ...keys(0, 500, 1500)];
  expect(await outcome(stored)).toMatch(/deleting 501 keys .* about 8 MiB/);
  expect(await outcome(stored, "a/000400")).toBe("proposed");
  expect(await outcome(stored, "a/z")).toBe("proposed");
});

test("one long first key does not make a delete of short ones fail", async () => {
  expect(await outcome([...keys(0, 1, 1500), ...keys(1, 4000, 20)])).toBe("proposed");
  expect(await outcome(keys(0, 5000, 20))).toContain("at most 4660 keys per request");
});

test("permissions are left to the entry, and the size is not told without them", async () => {
  expect(await outcome(keys(0, 5000, 20), "a/", rpcErrors.permissionDenied)).toBe("proposed");
});
