// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { TxnRequest } from "../../api/gen/etcdserverpb.ts";
import { WireWriter } from "../../base/wire-writer.ts";
import { entryHasManyOperations, hasManyOperations } from "./many-operations.ts";
import { type RequestKind, writeRequest } from "./request.ts";

const key = Buffer.from("a/key");
const times = <T>(length: number, item: T): T[] => Array.from({ length }, () => item);
const puts = (count: number, bytes = 0) =>
  times(count, { requestPut: { key, value: Buffer.alloc(bytes) } });

function entryOf(kind: RequestKind, message: Uint8Array): Uint8Array {
  const writer = new WireWriter();
  writeRequest(writer, kind, message, { low: 1, high: 0 });
  return writer.copy();
}

test.each([
  ["999 puts", { success: puts(999) }, false],
  ["1,000 puts", { success: puts(1000) }, true],
  [
    "compares and both branches",
    { compare: times(400, { key }), success: puts(300), failure: puts(300) },
    true,
  ],
  ["nested ones", { failure: times(40, { requestTxn: { success: puts(24) } }) }, true],
  ["fewer nested ones", { failure: times(40, { requestTxn: { success: puts(23) } }) }, false],
  ["few large values", { success: puts(20, 50_000) }, false],
  ["empty operations", { success: [...times(10, {}), ...puts(1000)] }, true],
])("the count of %s", (_, txn, isMany) => {
  const message = TxnRequest.encode(txn);
  expect(hasManyOperations(message)).toBe(isMany);
  expect(entryHasManyOperations(entryOf("txn", message))).toBe(isMany);
});

test("other entries and invalid bytes have none", () => {
  const value = TxnRequest.encode({ success: puts(1000) });
  expect(entryHasManyOperations(entryOf("put", value))).toBe(false);
  expect(entryHasManyOperations(entryOf("txn", value).subarray(0, 9000))).toBe(false);
  expect(hasManyOperations(value.subarray(0, 9001))).toBe(false);
  expect(hasManyOperations(Buffer.alloc(9000, 0xff))).toBe(false);
});
