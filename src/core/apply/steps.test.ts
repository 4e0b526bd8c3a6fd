// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { expect, test } from "vitest";
import { SeededRandom } from "../../../test/support/harness/seeded-random.ts";
import { sampleOf } from "../../../test/support/harness/thorough.ts";
import {
  type Compare,
  LeaseGrantRequest,
  RangeRequest,
  type RequestOp,
  TxnRequest,
} from "../../api/gen/etcdserverpb.ts";
import type { Init } from "../../api/message-codec.ts";
import { openMemoryBackend, TABLES } from "../backend/index.ts";
import { MemoryDisk } from "../backend/memory.ts";
import { ClusterMembership } from "../membership/index.ts";
import { KvView, MvccStore, type StoredEvent } from "../mvcc/index.ts";
import {
  Applier,
  type ApplyResult,
  executeRange,
  NOBODY,
  type Request,
  SlicedRange,
} from "./index.ts";

const ALL = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };
const SOURCE = { caller: NOBODY, index: 0 };
const LEASES = [1n, 2n];

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");

function shown(value: unknown): string {
  return JSON.stringify(value, (_, each: unknown) => {
    if (each instanceof KvView) return hex(each.bytes);
    return typeof each === "bigint" ? String(each) : each;
  });
}

class Member {
  readonly disk = new MemoryDisk();
  readonly backend = openMemoryBackend(this.disk);
  // Keys above this length take the path of long keys.
  readonly store = new MvccStore(this.backend, { keyPartBytes: 12 });
  readonly applier: Applier;

  constructor(keysPerStep: number) {
    const membership = new ClusterMembership(this.backend);
    this.applier = new Applier(this.store, this.backend, membership, { keysPerStep });
  }

  get rows(): string[] {
    const rows: string[] = [];
    for (const table of TABLES) {
      this.backend.forEach(table, (key, value) => rows.push(`${table} ${hex(key)} ${hex(value)}`));
    }
    return rows;
  }

  /** Everything that clients can read. */
  get view(): string {
    const { store } = this;
    const reads = [{}, { countOnly: true }, { limit: 2 }].map((more) => {
      const request = RangeRequest.create({ ...ALL, ...more });
      const range = new SlicedRange(store, request);
      while (range.result === undefined) range.step(5);
      return [range.result, executeRange(store, request)];
    });
    const leases = LEASES.map((id) => [
      this.applier.leases.has(id),
      store.keysOfLease(id).map(hex),
    ]);
    return shown([reads, leases, store.head(Buffer.from("k1"))]);
  }
}

function randomRequest(random: SeededRandom, revision: number): Request {
  const key = (): Buffer =>
    Buffer.from(`k${random.intBelow(12)}${random.chance(20) ? "-with-a-long-tail" : ""}`);
  const span = () => ({ key: key(), rangeEnd: random.chance(70) ? key() : new Uint8Array(0) });
  const compare = (): Init<Compare> => ({ ...span(), result: 1 + random.intBelow(3), version: 1 });
  const operation = (depth: number): Init<RequestOp> => {
    const dice = random.intBelow(100);
    const prevKv = random.chance(50);
    if (dice < 55) {
      const lease = random.chance(30) ? BigInt(1 + random.intBelow(2)) : 0n;
      return { requestPut: { key: key(), value: Buffer.from(`${dice}`), lease, prevKv } };
    }
    if (dice < 67) return { requestDeleteRange: { ...span(), prevKv } };
    if (dice < 75 && depth < 2) return { requestTxn: txn(depth + 1) };
    const at = random.chance(15) ? revision + 1 - random.intBelow(6) : 0;
    const order = { sortOrder: random.intBelow(3), sortTarget: random.intBelow(5) };
    const shape = { limit: random.intBelow(4), countOnly: dice > 96, keysOnly: prevKv };
    return { requestRange: { ...span(), ...order, ...shape, revision: at } };
  };
  const some = <T>(most: number, make: () => T): T[] =>
    Array.from({ length: random.intBelow(most + 1) }, make);
  const txn = (depth: number): Init<TxnRequest> => ({
    compare: some(2, compare),
    success: some(6, () => operation(depth)),
    failure: some(6, () => operation(depth)),
  });
  const dice = random.intBelow(100);
  const id = BigInt(1 + random.intBelow(2));
  if (dice < 18) return { kind: "leaseGrant", grant: LeaseGrantRequest.create({ ID: id, TTL: 9 }) };
  if (dice < 23) return { kind: "leaseRevoke", id };
  if (dice < 27) return { kind: "compaction", compaction: { revision, physical: false } };
  return { kind: "txn", txn: TxnRequest.decode(TxnRequest.encode(txn(0))) };
}

const eventsOf = (events: readonly StoredEvent[]): string[] =>
  events.map(({ kind, main, sub, kv }) => `${kind} ${main}.${sub} ${hex(kv)}`);

const errorOf = (result: ApplyResult): string => (result.kind === "error" ? result.error : "");

test.each(sampleOf([1, 2, 3], 3))(
  "steps and skipped responses change no state or error (seed %i)",
  (seed) => {
    const random = new SeededRandom(seed);
    const [whole, sliced, silent] = [new Member(1000), new Member(1), new Member(2)];
    let interruptions = 0;
    for (let round = 0; round < 120; round++) {
      const request = randomRequest(random, whole.store.currentRevision);
      const before = whole.view;
      const expected = whole.applier.apply(request, 0);
      const events: StoredEvent[] = [];
      let progress = sliced.applier.begin(request, 0, SOURCE, Number.POSITIVE_INFINITY);
      for (; progress.kind === "inProgress"; progress = progress.step()) {
        if (sliced.store.hasPartialWrite) interruptions++;
        events.push(...sliced.applier.takeEarlyEvents());
        expect(sliced.view).toBe(before);
      }
      expect(shown(progress)).toBe(shown(expected));
      const wholeEvents = eventsOf(whole.applier.takeEvents());
      expect(eventsOf([...events, ...sliced.applier.takeEvents()])).toEqual(wholeEvents);
      const responseBytes = random.chance(50) ? 0 : 200;
      const unanswered = silent.applier.apply(request, 0, SOURCE, responseBytes);
      expect(errorOf(unanswered)).toBe(errorOf(expected));
      expect(eventsOf(silent.applier.takeEvents())).toEqual(wholeEvents);
    }
    expect(interruptions).toBeGreaterThan(100);
    expect(sliced.rows).toEqual(whole.rows);
    expect(silent.rows).toEqual(whole.rows);
  },
);

function filled(keys: number, keysPerStep: number): Member {
  const member = new Member(keysPerStep);
  const txn = member.store.write();
  for (let at = 0; at < keys; at++) txn.put(Buffer.from(`k${at}`), Buffer.from("value"), 0n);
  txn.end();
  member.backend.setConsistentIndex(1, 1);
  return member;
}

const DELETE_ALL: Request = { kind: "deleteRange", deleteRange: { ...ALL, prevKv: false } };

test("ranges are read only for a client that waits, and only up to the limit", () => {
  const { store, applier } = filled(100, 10);
  const put = { requestPut: { key: Buffer.from("new") } };
  const success = [put, ...Array.from({ length: 20 }, () => ({ requestRange: ALL }))];
  const request: Request = { kind: "txn", txn: TxnRequest.decode(TxnRequest.encode({ success })) };
  expect(applier.apply(request, 0, SOURCE, 0)).toMatchObject({ kind: "txn", revision: 3 });
  expect(store.counters.ranges).toBe(0);
  expect(applier.apply(request, 0, SOURCE, 20_000)).toEqual({
    kind: "responseTooLarge",
    storeRevision: 4,
    bytesMax: 20_000,
  });
  expect(store.counters.ranges).toBe(2);
  expect(store.head(Buffer.from("new"))?.version).toBe(2);
});

test("a count that is in progress when a delete begins is that of the previous revision", () => {
  const { store, applier } = filled(100, 10);
  const request = { key: Buffer.from("k1"), rangeEnd: Buffer.from("l"), countOnly: true };
  const count = new SlicedRange(store, RangeRequest.create(request));
  count.step(1);
  let progress = applier.begin(DELETE_ALL, 0, SOURCE, 0);
  while (!store.hasPartialWrite && progress.kind === "inProgress") progress = progress.step();
  while (count.result === undefined) count.step(7);
  expect(count.result).toMatchObject({ count: 99, revision: 2 });
});

test("a commit waits for the end of an entry that has written", async () => {
  const { store, applier, backend, disk } = filled(100, 10);
  let progress = applier.begin(DELETE_ALL, 0, SOURCE, 0);
  while (!store.hasPartialWrite && progress.kind === "inProgress") progress = progress.step();
  backend.holdCommits();
  const committed = backend.commit();
  while (progress.kind === "inProgress") {
    await Promise.resolve();
    expect(disk.bytes).toBe(0);
    progress = progress.step();
  }
  backend.setConsistentIndex(2, 1);
  // The next entry cannot delay it further.
  backend.holdCommits();
  expect(await committed).toEqual({ consistentIndex: 2, term: 1 });
  expect(new MvccStore(openMemoryBackend(disk))).toMatchObject({ currentRevision: 3, keyCount: 0 });
});

test("after a large delete, a slice skips a bounded number of deleted keys", () => {
  const { store, applier } = filled(34_000, 1000);
  const rangeEnd = Buffer.from("k9999");
  applier.apply({ kind: "deleteRange", deleteRange: { ...ALL, rangeEnd, prevKv: false } }, 0);
  for (const [revision, count] of [
    [0, 1],
    [2, 34_000],
  ] as const) {
    const range = new SlicedRange(store, RangeRequest.create({ ...ALL, revision }));
    let steps = 0;
    for (; range.result === undefined; steps++) range.step(1000);
    expect(range.result).toMatchObject({ count, pairs: count });
    expect(steps).toBeGreaterThanOrEqual(34);
  }
});
