// SPDX-License-Identifier: Apache-2.0
//
// One writer and one reader that take turns, so that each request has exactly one right response.

import { status } from "@grpc/grpc-js";
import {
  Compare_CompareResult,
  Compare_CompareTarget,
  KVService,
  LeaseService,
  MaintenanceService,
  type RangeRequest,
  type WatchResponse,
  WatchService,
} from "../../../src/api/gen/etcdserverpb.ts";
import type { KeyValue } from "../../../src/api/gen/mvccpb.ts";
import type { Init } from "../../../src/api/message-codec.ts";
import type { TestCluster } from "../../support/harness/cluster.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import type { SeededRandom } from "../../support/harness/seeded-random.ts";
import { Violation } from "../chaos/violation.ts";
import { type Change, eventText, Model, pairText, textOf } from "./model.ts";

const KEYS = 120;
const CHANGES_MAX = 8;
/** In the index, in a leaf, and on overflow pages. */
const VALUE_BYTES = [10, 10, 100, 100, 100, 300, 1500, 5000];
const KEPT_REVISIONS = 15;
const LEASE = { ID: 7n, TTL: 1_000_000 };
/** Every write changes this key and compares it first, so a repeated write has no effect. */
const GUARD = "guard";
const ALL = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };
/** A member that has lost its leader drops a request without a response. */
const CALL = { deadlineMs: 2500 };
/** These errors say something about the data, unlike those of a member that is down. */
const WRONG_CODES = [status.OUT_OF_RANGE, status.NOT_FOUND, status.UNAUTHENTICATED];

function expectSame(what: string, found: readonly unknown[], expected: readonly unknown[]): void {
  for (let at = 0; at < Math.max(found.length, expected.length); at++) {
    if (found[at] === expected[at]) continue;
    const [is, should] = [found, expected].map((list) =>
      JSON.stringify(`${list[at]}`.slice(0, 100)),
    );
    throw new Violation(`wrong response: item ${at} of ${what} is ${is} instead of ${should}`);
  }
}

/** Whether the requests got responses. Throws if one was wrong. */
async function isServed(requests: Promise<unknown>): Promise<boolean> {
  try {
    await requests;
    return true;
  } catch (error) {
    if (!(error instanceof Error && "code" in error)) throw error;
    if (WRONG_CODES.includes(Number(error.code))) throw new Violation(`wrong response: ${error}`);
    return false;
  }
}

export class Clients {
  /** Responses that were compared with the model. */
  checked = 0;
  readonly #model = new Model();
  readonly #cluster: TestCluster;
  readonly #clients: readonly GrpcClient[];
  readonly #random: SeededRandom;

  constructor(cluster: TestCluster, random: SeededRandom) {
    this.#cluster = cluster;
    this.#clients = cluster.endpoints.map((endpoint) => new GrpcClient(endpoint));
    this.#random = random;
  }

  async fill(): Promise<void> {
    await this.#persist(0, async (client) => {
      const { TTL } = await client.unary(LeaseService.leaseTimeToLive, LEASE, CALL);
      if (TTL < 0) await client.unary(LeaseService.leaseGrant, LEASE, CALL);
    });
    for (let count = 0; count < KEYS / 2; count++) await this.write(0);
  }

  /** Sends a request to each member in turn, until one responds. */
  async #persist(first: number, send: (client: GrpcClient) => Promise<unknown>): Promise<void> {
    let at = first;
    let wrong: unknown;
    const attempt = () => isServed(send(this.#client(at++))).catch((error) => (wrong = error));
    await this.#cluster.until("response", async () => (await attempt()) || undefined);
    if (wrong !== undefined) throw wrong;
  }

  #client(at: number): GrpcClient {
    return this.#clients[at % this.#clients.length] as GrpcClient;
  }

  #changes(): Change[] {
    const random = this.#random;
    const keys = Array.from({ length: 1 + random.intBelow(CHANGES_MAX) }, () => this.#anyKey());
    return [...new Set(keys), GUARD].map((key) => {
      if (key !== GUARD && this.#model.get(key) && random.chance(15)) return { key };
      const value = Buffer.alloc(random.pick(VALUE_BYTES), random.bytes(7));
      return { key, value, lease: random.chance(20) ? LEASE.ID : 0n };
    });
  }

  #anyKey(): string {
    return `key/${this.#random.intBelow(KEYS)}`;
  }

  /** Makes the next revision, through this member if it responds. */
  async write(at: number): Promise<void> {
    const model = this.#model;
    const changes = this.#changes();
    const modRevision = model.get(GUARD)?.modRevision ?? 0;
    const events = model.apply(changes);
    const isEqual = { result: Compare_CompareResult.EQUAL, target: Compare_CompareTarget.MOD };
    const compare = [{ ...isEqual, key: Buffer.from(GUARD), modRevision }];
    const success = changes.map(({ key, value, lease = 0n }) => {
      const request = { key: Buffer.from(key), prevKv: true };
      return value ? { requestPut: { ...request, value, lease } } : { requestDeleteRange: request };
    });
    let attempts = 0;
    await this.#persist(at, async (client) => {
      const isFirst = attempts++ === 0;
      const response = await client.unary(KVService.txn, { compare, success }, CALL);
      this.#check("a txn's revision", [response.header?.revision], [model.revision]);
      if (!isFirst && !response.succeeded) return;
      const found = response.responses.map(({ responsePut, responseDeleteRange }) =>
        pairText(responsePut?.prevKv ?? responseDeleteRange?.prevKvs[0]),
      );
      expectSame(
        "a txn",
        found,
        events.map(({ prevKv }) => pairText(prevKv)),
      );
    });
  }

  async compact(at: number): Promise<void> {
    const revision = this.#model.revision - KEPT_REVISIONS;
    if (revision < this.#model.oldestRevision + KEPT_REVISIONS) return;
    this.#model.compact(revision);
    await this.#persist(at, (client) =>
      client.unary(KVService.compact, { revision }, CALL).catch((error: Error) => {
        if (!error.message.includes("has been compacted")) throw error;
      }),
    );
  }

  #check(what: string, found: readonly unknown[], expected: readonly unknown[]): void {
    this.checked++;
    expectSame(what, found, expected);
  }

  /** Reads all of a member's data in several ways. False if it fails to respond to a request. */
  readAll(at: number): Promise<boolean> {
    const client = this.#client(at);
    const { revision, oldestRevision } = this.#model;
    const old = oldestRevision + this.#random.intBelow(revision - oldestRevision);
    const pairs = this.#model.pairsAt(revision);
    const reads = [
      () => this.#range(client, { ...ALL, serializable: true }, pairs),
      () => this.#range(client, { ...ALL, revision: old }, this.#model.pairsAt(old)),
      () => this.#range(client, { ...ALL, countOnly: true }, [], pairs.length),
      () => this.#get(client),
      () => this.#watch(client),
      () => this.#leaseKeys(client, pairs),
      () => this.#hash(at),
    ];
    // Each kind of read is sometimes the first to meet the corruption.
    reads.push(...reads.splice(0, this.#random.intBelow(reads.length)));
    // After a linearizable read, the others have to see the latest revision too.
    return isServed(reads.reduce((before, read) => before.then(read), this.#get(client)));
  }

  #get(client: GrpcClient): Promise<void> {
    const key = this.#anyKey();
    const pair = this.#model.get(key);
    return this.#range(client, { key: Buffer.from(key) }, pair ? [pair] : []);
  }

  async #range(
    client: GrpcClient,
    request: Init<RangeRequest>,
    pairs: readonly KeyValue[],
    count = pairs.length,
  ): Promise<void> {
    const response = await client.unary(KVService.range, request, CALL);
    const found = [response.header?.revision, response.count, ...response.kvs.map(pairText)];
    this.#check("a range", found, [this.#model.revision, count, ...pairs.map(pairText)]);
  }

  async #watch(client: GrpcClient): Promise<void> {
    const { oldestRevision } = this.#model;
    const expected = this.#model.eventsAfter(oldestRevision).map(eventText);
    const stream = client.bidi(WatchService.watch);
    const timer = setTimeout(() => stream.cancel(), CALL.deadlineMs);
    stream.on("error", () => {});
    stream.write({ createRequest: { ...ALL, startRevision: oldestRevision + 1, prevKv: true } });
    try {
      for await (const response of stream as AsyncIterable<WatchResponse>) {
        if (response.canceled && response.compactRevision === 0) break;
        const found = response.events.map(eventText);
        const due = expected.splice(0, found.length);
        this.#check("a watch", [response.compactRevision, ...found], [0, ...due]);
        if (expected.length === 0) return;
      }
      throw Object.assign(new Error("the watch has ended"), { code: status.UNAVAILABLE });
    } finally {
      clearTimeout(timer);
      stream.cancel();
    }
  }

  async #leaseKeys(client: GrpcClient, pairs: readonly KeyValue[]): Promise<void> {
    const { keys } = await client.unary(
      LeaseService.leaseTimeToLive,
      { ...LEASE, keys: true },
      CALL,
    );
    const leased = pairs.filter(({ lease }) => lease === LEASE.ID).map(({ key }) => textOf(key));
    this.#check("a lease's keys", keys.map(textOf).sort(), leased);
  }

  /** Compares HashKV of this member with that of the others. */
  async #hash(at: number): Promise<void> {
    const { revision } = this.#model;
    const hashOf = async (client: GrpcClient): Promise<number> => {
      await this.#get(client);
      return (await client.unary(MaintenanceService.hashKV, { revision }, CALL)).hash;
    };
    const [own, ...others] = await Promise.all([0, 1, 2].map((n) => hashOf(this.#client(at + n))));
    this.#check("HashKV", [own, own], others);
  }

  close(): void {
    for (const client of this.#clients) client.close();
  }
}
