// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { PutRequest, TxnRequest } from "../../api/gen/etcdserverpb.ts";
import type { Init } from "../../api/message-codec.ts";
import { runSteps } from "../../base/steps.ts";
import { openMemoryBackend } from "../backend/index.ts";
import { ClusterMembership } from "../membership/index.ts";
import { MvccStore } from "../mvcc/index.ts";
import { Applier, NOBODY, Rejections, readRequest } from "./index.ts";

const put = { requestPut: { key: "a" } };
const missing = { requestPut: { key: "missing", ignoreValue: true } };
const read = (revision: number) => ({ requestRange: { key: "a", revision } });

test.for<[string, Init<TxnRequest>, boolean, string?]>([
  ["reads the current revision", { success: [put], failure: [read(0)] }, false],
  ["reads a kept revision", { success: [put, read(3)] }, true],
  ["reads a compacted revision", { success: [put, read(2)] }, true, "compacted"],
  ["reads a future revision", { success: [read(4), put] }, true, "futureRevision"],
  ["would read one in its other branch", { success: [put], failure: [read(4)] }, true],
  ["has a put that every release rejects", { success: [missing, read(4)] }, true],
])("a transaction that %s", ([, txn, isChecked, error]) => {
  const backend = openMemoryBackend();
  const store = new MvccStore(backend);
  const applier = new Applier(store, backend, new ClusterMembership(backend));
  for (const key of ["a", "b"]) applier.apply(readRequest("put", PutRequest.encode({ key })), 0);
  applier.apply({ kind: "compaction", compaction: { revision: 3, physical: false } }, 0);
  const rejections = new Rejections({ ...applier, store });
  const request = readRequest("txn", TxnRequest.encode(txn));
  expect(rejections.concern(request, NOBODY)).toBe(isChecked);
  expect(runSteps(rejections.predict(request, NOBODY))).toBe(error);
});
