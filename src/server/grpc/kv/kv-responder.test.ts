// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// A snapshot from the leader replaces the store between two slices of a read.

import { expect, test } from "vitest";
import { sampleOf } from "../../../../test/support/harness/thorough.ts";
import {
  Compare_CompareResult as CompareResult,
  Compare_CompareTarget as CompareTarget,
  RangeRequest,
  RangeResponse,
  RangeRequest_SortOrder as SortOrder,
  RangeRequest_SortTarget as SortTarget,
  TxnRequest,
  TxnResponse,
} from "../../../api/gen/etcdserverpb.ts";
import { rpcErrors } from "../../../api/rpc-errors.ts";
import { openMemoryBackend } from "../../../core/backend/index.ts";
import { MemoryDisk } from "../../../core/backend/memory.ts";
import { MvccStore } from "../../../core/mvcc/index.ts";
import { Slices } from "../../replica/index.ts";
import { FakeCall } from "../testing/fake-call.ts";
import { openAccess } from "../testing/open-access.ts";
import { silentSlowRequests } from "../testing/silent-slow-requests.ts";
import { type KvReplica, KvResponder } from "./kv-responder.ts";
import { LongReads } from "./long-reads.ts";

/** Several slices. */
const KEYS = 2100;
const REVISION = 2;
const all = { key: Buffer.from("k"), rangeEnd: Buffer.from("l") };

function write(store: MvccStore, keys: number): void {
  const txn = store.write();
  for (let at = 0; at < keys; at++) txn.put(Buffer.from(`k${at}`), Buffer.from("v"), 0n);
  txn.end();
}

/** The call after a snapshot with one more key, which has arrived after so many iterations of the loop. */
async function interrupted(
  iterations: number,
  read: (responder: KvResponder, call: FakeCall) => void,
): Promise<FakeCall | undefined> {
  const disk = new MemoryDisk();
  const [leaders, own] = [openMemoryBackend(disk), openMemoryBackend(new MemoryDisk())];
  const [leader, store] = [new MvccStore(leaders), new MvccStore(own)];
  for (const each of [leader, store]) write(each, KEYS);
  write(leader, KEYS + 1);
  leader.compact(leader.currentRevision);
  await leaders.commit();

  let nowMs = 0;
  const queue: (() => void)[] = [];
  const later = (run: () => void): void => void queue.push(run);
  // Each slice uses up the time of an iteration.
  const slices = new Slices({ monotonicMs: () => (nowMs += 1000), unixMs: () => 0 }, later);
  const responder = new KvResponder({
    replica: { store, clusterId: 1n, memberId: 2n, status: () => ({ term: 2 }) } as KvReplica,
    longReads: new LongReads({ readCached: (slice) => void slice() }, slices, later),
    slowRequests: silentSlowRequests(),
    access: openAccess(),
    slices,
  });
  const call = new FakeCall();
  read(responder, call);
  for (let at = 0; at < iterations; at++) queue.shift()?.();
  if (call.ended) return undefined;
  await own.replace(
    async () => openMemoryBackend(disk),
    () => store.reload(),
  );
  while (queue.length > 0) queue.shift()?.();
  return call;
}

/** Calls that the snapshot has met after 0, 1, 3, 7… iterations. */
async function allInterrupted(read: Parameters<typeof interrupted>[1]): Promise<FakeCall[]> {
  const calls: FakeCall[] = [];
  for (;;) {
    const call = await interrupted(2 ** calls.length - 1, read);
    if (call === undefined) break;
    calls.push(call);
  }
  expect(calls.length).toBeGreaterThan(0);
  return calls;
}

const keysAt = (revision: number | undefined): number => (revision === REVISION ? KEYS : KEYS + 1);

const LISTS: Partial<RangeRequest>[] = [
  {},
  { keysOnly: true },
  { limit: 2050 },
  { minModRevision: 1 },
  { sortTarget: SortTarget.VERSION, sortOrder: SortOrder.DESCEND },
];

test.each(sampleOf(LISTS, 4))("a list %j has all keys of one revision", async (options) => {
  const request = RangeRequest.create({ ...all, ...options });
  for (const call of await allInterrupted((kv, each) => kv.range(each, request, kv.atOnce(), 0))) {
    expect([call.failures, call.answers.length]).toEqual([[], 1]);
    const { header, count, kvs, more } = RangeResponse.decode(call.answer);
    expect(count).toBe(keysAt(header?.revision));
    expect([kvs.length, more]).toEqual([options.limit ?? count, options.limit !== undefined]);
  }
});

test.each<Partial<RangeRequest>>([{}, { countOnly: true }, { limit: 5 }])(
  "a list %j of a revision that the snapshot lacks fails",
  async (options) => {
    const request = RangeRequest.create({ ...all, ...options, revision: REVISION });
    const call = await interrupted(0, (kv, each) => kv.range(each, request, kv.atOnce(), 0));
    const { code, message } = rpcErrors.compacted;
    expect([call?.answers, call?.failures]).toEqual([[], [[code, message]]]);
  },
);

test("a list that begins again keeps no memory of its first attempt", async () => {
  const request = RangeRequest.create({ ...all, minModRevision: 1 });
  const calls = await allInterrupted((kv, each) => kv.range(each, request, kv.atOnce(), 0));
  const repeated = calls.filter(({ answer }) => RangeResponse.decode(answer).count > KEYS);
  expect(repeated.length).toBeGreaterThan(1);
  expect(new Set(repeated.map(({ reservedBytes }) => reservedBytes)).size).toBe(1);
});

test("a read-only transaction compares and lists one revision", async () => {
  const message = TxnRequest.encode({
    compare: [{ ...all, target: CompareTarget.VERSION, result: CompareResult.GREATER, version: 0 }],
    success: [{ requestRange: all }, { requestRange: { ...all, countOnly: true } }],
  });
  const txn = TxnRequest.decode(message);
  for (const call of await allInterrupted((kv, each) => kv.readTxn(each, txn, kv.atOnce(), 0))) {
    expect([call.failures, call.answers.length]).toEqual([[], 1]);
    const { header, succeeded, responses } = TxnResponse.decode(call.answer);
    const [list, count] = responses.map(({ responseRange }) => responseRange);
    const keys = keysAt(header?.revision);
    expect([succeeded, list?.kvs.length, count?.count]).toEqual([true, keys, keys]);
  }
});
