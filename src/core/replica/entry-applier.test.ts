// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import {
  DeleteRangeRequest,
  LeaseGrantRequest,
  LeaseRevokeRequest,
  PutRequest,
  TxnRequest,
} from "../../api/gen/etcdserverpb.ts";
import { WireWriter } from "../../base/wire-writer.ts";
import { Applier, type RequestKind, writeRequest } from "../apply/index.ts";
import { CorruptionError, openMemoryBackend } from "../backend/index.ts";
import { ClusterMembership } from "../membership/index.ts";
import { MvccStore } from "../mvcc/index.ts";
import { EntryType, MemoryStorage, type Message, type RawNode } from "../raft/index.ts";
import { EntryApplier, type EntryApplierOptions } from "./entry-applier.ts";
import type { Proposal, ProposalQueue } from "./proposals.ts";

type Proposed = readonly [RequestKind, Uint8Array];

const BUFFER_BYTES = 64 * 1024;
const KEYS_PER_STEP = 10;
const [SMALL_LEASE, LARGE_LEASE] = [1n, 2n];
const key = Buffer.from("key");
const everything = { key: Buffer.of(0), rangeEnd: Buffer.of(0) };

const put = (name: string, bytes = 1, lease = 0n): Proposed => [
  "put",
  PutRequest.encode({ key: Buffer.from(name), value: Buffer.alloc(bytes), lease }),
];
const revoke = (ID: bigint): Proposed => ["leaseRevoke", LeaseRevokeRequest.encode({ ID })];

/** A member whose write buffer is full, and all of it is being committed. */
function committing(stopsInEntry = false) {
  const backend = openMemoryBackend();
  backend.limitBuffer(BUFFER_BYTES);
  const membership = new ClusterMembership(backend);
  const store = new MvccStore(backend);
  const isInterrupted = (): boolean => stopsInEntry && store.hasPartialWrite;
  const options = { keysPerStep: KEYS_PER_STEP };
  const proposals = { size: 0, takeHead() {} } as unknown as ProposalQueue<Proposal>;
  const entries = new EntryApplier(
    {
      ...{ backend, storage: new MemoryStorage(), consistentIndex: 0, slowApplyMs: 1 },
      applier: new Applier(store, backend, membership, options),
      raft: { basicStatus: () => ({ applied: 0 }) } as RawNode,
      requestIds: { suffixOf() {} },
      clock: { monotonicMs: () => 0 },
    } as unknown as EntryApplierOptions,
    { proposals, emit() {}, unserved() {} },
  );
  let last = 0;
  /** Queues these requests, and returns how many entries wait after all that can be applied. */
  const apply = (...requests: Proposed[]): number => {
    for (const [kind, message] of requests) {
      const writer = new WireWriter();
      writeRequest(writer, kind, message, { low: 1, high: 0 });
      const entry = { index: ++last, term: 1, type: EntryType.normal, data: writer.view() };
      entries.push({ entries: [entry] } as unknown as Message);
    }
    while (entries.hasWork && !isInterrupted()) entries.applyUntil(0);
    return last - entries.appliedIndex;
  };
  for (const ID of [SMALL_LEASE, LARGE_LEASE]) {
    apply(["leaseGrant", LeaseGrantRequest.encode({ ID, TTL: 60 })]);
  }
  for (let at = 0; at <= KEYS_PER_STEP; at++) apply(put(`large/${at}`, 1, LARGE_LEASE));
  apply(put("key", 1, SMALL_LEASE), put("filler", BUFFER_BYTES));
  const committed = backend.commit();
  expect(backend.isFull).toBe(true);
  return { apply, committed, backend, entries };
}

test.for<[string, Proposed]>([
  ["a put", put("key")],
  ["a delete of one key", ["deleteRange", DeleteRangeRequest.encode({ key })]],
  ["a txn of puts", ["txn", TxnRequest.encode({ success: [{ requestPut: { key } }] })]],
  ["the revoke of a small lease", revoke(SMALL_LEASE)],
])("%s does not wait for the commit of a full write buffer", ([, request]) => {
  expect(committing().apply(request)).toBe(0);
});

const nested = { requestTxn: { failure: [{ requestDeleteRange: everything }] } };
const copying = { requestPut: { key, ignoreValue: true } };

test.for<[string, Proposed]>([
  ["a range delete", ["deleteRange", DeleteRangeRequest.encode(everything)]],
  ["a txn with a range delete", ["txn", TxnRequest.encode({ success: [nested] })]],
  ["a txn that copies values", ["txn", TxnRequest.encode({ success: [copying] })]],
  ["the revoke of a large lease", revoke(LARGE_LEASE)],
])("%s waits for it, and so do the entries after it", async ([, request]) => {
  const { apply, committed } = committing();
  expect(apply(request, put("key"))).toBe(2);
  await committed;
  expect(apply()).toBe(0);
});

test("small entries wait once they have added a 32nd of the limit", async () => {
  const { apply, committed } = committing();
  const third = put("key", BUFFER_BYTES / 32 / 3);
  expect(apply(third, third, third, third, third)).toBe(2);
  await committed;
  expect(apply()).toBe(0);
});

test("a stop leaves a partly applied entry unfinished if the store is corrupt", async () => {
  const { apply, committed, backend, entries } = committing(true);
  await committed;
  expect(apply(["deleteRange", DeleteRangeRequest.encode(everything)])).toBe(1);
  const corruption = new CorruptionError("a page");
  backend.reportCorruption(corruption);
  entries.stop();
  expect(backend.boundary).toEqual(backend.durable);
  await expect(backend.commit()).rejects.toBe(corruption);
});
