// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { KVService, PutRequest, PutResponse } from "../../../api/gen/etcdserverpb.ts";
import { NOBODY, readRequest } from "../../../core/apply/index.ts";
import { openMemoryBackend } from "../../../core/backend/index.ts";
import { MemoryDisk } from "../../../core/backend/memory.ts";
import { MvccStore } from "../../../core/mvcc/index.ts";
import type { ProposalWaiter, ReplicaHandle } from "../../replica/index.ts";
import { Slices } from "../../replica/index.ts";
import { FakeCall } from "../testing/fake-call.ts";
import { openAccess } from "../testing/open-access.ts";
import { silentSlowRequests } from "../testing/silent-slow-requests.ts";
import { KvService } from "./kv.ts";
import { LongReads } from "./long-reads.ts";
import { SpaceCheck } from "./space-check.ts";

/** The service on a replica that keeps every proposal pending until the test decides. */
function putInFlight(): { call: FakeCall; waiter: ProposalWaiter } {
  const waiters: ProposalWaiter[] = [];
  const replica: Omit<ReplicaHandle, "leases"> = {
    newId: () => 1n,
    clusterId: 1n,
    memberId: 2n,
    store: new MvccStore(openMemoryBackend(new MemoryDisk())),
    status: () => ({
      term: 2,
      leader: 2n,
      isLeader: true,
      committedIndex: 1,
      appliedIndex: 1,
    }),
    ownCaller: () => NOBODY,
    prepare: (kind, message) => ({ id: 1, data: message, request: readRequest(kind, message) }),
    propose: (_prepared, waiter) => waiters.push(waiter),
    proposeAsLeader: (_prepared, waiter) => waiters.push(waiter),
    read: () => {},
    whenCompacted: () => {},
  };
  const clock = { monotonicMs: () => 0, unixMs: () => 0 };
  const slowRequests = silentSlowRequests();
  const slices = new Slices(clock, setImmediate);
  const space = new SpaceCheck({ admits: () => true, wait: () => {} });
  const access = openAccess();
  const service = new KvService({
    longReads: new LongReads({ readCached: (slice) => void slice() }, slices, setImmediate),
    replica,
    txnOperationsMax: () => 128,
    ...{ slowRequests, space, slices, access },
  });
  const call = new FakeCall();
  const message = PutRequest.encode({ key: Buffer.from("k"), value: Buffer.from("v") });
  service.methods().get(KVService.put.path)?.(call, message);
  const [waiter] = waiters;
  if (waiter === undefined) throw new Error("nothing was proposed");
  return { call, waiter };
}

test("a put in flight is answered once it is applied, and not before", () => {
  const { call, waiter } = putInFlight();
  expect(call.answers).toEqual([]);
  waiter.applied({ kind: "put", revision: 7, previous: undefined });
  const [answer = new Uint8Array(0)] = call.answers;
  expect(PutResponse.decode(answer).header).toMatchObject({ revision: 7, raftTerm: 2 });
});

test("S-012 too many entries that wait to be applied refuse writes", () => {
  const { call, waiter } = putInFlight();
  waiter.unserved("tooManyRequests");
  expect(call.failures).toEqual([[2, "etcdserver: too many requests"]]);
});

test("S-014 a stopping server ends what is in flight", () => {
  const { call, waiter } = putInFlight();
  waiter.unserved("stopped");
  expect(call.failures).toEqual([[14, "etcdserver: server stopped"]]);
});

test("S-015 a caller that leaves ends its write's wait, whatever becomes of the write", () => {
  const { call, waiter } = putInFlight();
  call.ended = true;
  waiter.applied({ kind: "put", revision: 7, previous: undefined });
  waiter.unserved("stopped");
  expect([call.answers, call.failures]).toEqual([[], []]);
});

test("a proposal without an answer in time says so in etcd's words", () => {
  const { call, waiter } = putInFlight();
  waiter.unserved("timeout");
  expect(call.failures).toEqual([[14, "etcdserver: request timed out"]]);
});
