// SPDX-License-Identifier: Apache-2.0
// One writer changes a range and compacts it, while each member lists it. Every step of the writer is a
// transaction that depends on the previous one, so the range's history follows from the steps' revisions.

import { setTimeout as delay } from "node:timers/promises";
import { crc32 } from "node:zlib";
import {
  Compare_CompareResult as CompareResult,
  Compare_CompareTarget as CompareTarget,
  KVService,
  type RangeRequest,
  type RangeResponse,
} from "../../../src/api/gen/etcdserverpb.ts";
import type { GrpcClient } from "../../../test/support/harness/grpc-client.ts";
import { SeededRandom } from "../../../test/support/harness/seeded-random.ts";
import type { Check } from "./check.ts";
import { REQUEST_MS } from "./driver.ts";

/** Several slices of a list. */
const KEYS = 3000;
const KEYS_PER_TXN = 100;
const VALUE_BYTES = 100;
const CHANGES_PER_STEP = 4;
/** A member that is away for 6 s misses more entries than the shorter Raft log has. */
const STEP_MS = 60;
/** The writer then changes its member. */
const STEP_TIMEOUT_MS = 1000;
const STEPS_PER_COMPACTION = 50;
const LIST_MS = 400;
const LIMIT = 500;
/** Its version is the number of steps so far. */
const STEP_KEY = Buffer.from("step");
const RANGE = { key: Buffer.from("list/"), rangeEnd: Buffer.from("list0") };

const keyOf = (at: number): Buffer => Buffer.from(`list/${String(at).padStart(5, "0")}`);
const valueAt = (step: number): Buffer => Buffer.from(String(step).padEnd(VALUE_BYTES));

type Pair = { readonly key: Uint8Array; readonly value: Uint8Array };
type Options = Partial<Pick<RangeRequest, "limit" | "countOnly" | "revision" | "minModRevision">>;

/** A response, in a form that can be compared. */
const summary = (count: number, more: boolean, pairs: readonly Pair[]): string => {
  const sum = pairs.reduce((crc, { key, value }) => crc32(value, crc32(key, crc)), 0);
  return `count ${count}, more ${more}, ${pairs.length} pairs with checksum ${sum}`;
};

interface Listed {
  readonly member: number;
  readonly options: Options;
  readonly revision: number;
  readonly found: string;
}

export class Lists implements Check {
  readonly #clients: readonly GrpcClient[];
  readonly #random: SeededRandom;
  readonly #writes: SeededRandom;
  /** The revision of each step, and the keys that it changed. It deletes the last of them. */
  readonly #steps: { readonly revision: number; readonly keys: readonly number[] }[] = [];
  readonly #listed: Listed[] = [];
  readonly #violations: string[] = [];
  #filledRevision = 0;
  #running: Promise<unknown> = Promise.resolve();
  #isStopped = false;

  constructor(clients: readonly GrpcClient[], seed: number) {
    this.#clients = clients;
    this.#writes = new SeededRandom(seed);
    this.#random = new SeededRandom(this.#writes.intBelow(2 ** 32));
  }

  get count(): number {
    return this.#listed.length;
  }

  async fill(client: GrpcClient): Promise<void> {
    for (let first = 0; first < KEYS; first += KEYS_PER_TXN) {
      const success = Array.from({ length: KEYS_PER_TXN }, (_, at) => ({
        requestPut: { key: keyOf(first + at), value: valueAt(0) },
      }));
      const { header } = await client.unary(KVService.txn, { success });
      this.#filledRevision = header?.revision ?? 0;
    }
    // From now on, even a serializable list has them.
    for (const each of this.#clients) await each.unary(KVService.range, { key: STEP_KEY });
  }

  start(): void {
    const lists = this.#clients.map(async (client, member) => {
      for (; !this.#isStopped; await delay(LIST_MS)) void this.#list(client, member);
    });
    this.#running = Promise.all([this.#write(), ...lists]);
  }

  async finish(): Promise<string[]> {
    this.#isStopped = true;
    await this.#running;
    if (this.#listed.length === 0) this.#violations.push("no list has succeeded");
    for (const { member, options, revision, found } of this.#listed) {
      const expected = this.#expected(revision, options);
      if (found === expected) continue;
      const request = `${JSON.stringify(options)} at revision ${revision} of member ${member}`;
      this.#violations.push(`a list ${request} has ${found} instead of ${expected}`);
    }
    return this.#violations;
  }

  async #write(): Promise<void> {
    for (let member = 0; !this.#isStopped; await delay(STEP_MS)) {
      const keys = new Set<number>();
      while (keys.size < CHANGES_PER_STEP) keys.add(this.#writes.intBelow(KEYS));
      let revision: number | undefined;
      while (revision === undefined) {
        const client = this.#clients[member] as GrpcClient;
        revision = await this.#step(client, [...keys]).catch(() => delay(STEP_MS, undefined));
        if (revision === undefined) member = (member + 1) % this.#clients.length;
        else if (this.#steps.push({ revision, keys: [...keys] }) % STEPS_PER_COMPACTION === 0) {
          const earlier = this.#steps.at(-STEPS_PER_COMPACTION / 2)?.revision ?? 0;
          client.unary(KVService.compact, { revision: earlier }).catch(() => {});
        }
      }
    }
  }

  /** Takes effect once, however often it is sent. Returns the revision at which it did. */
  async #step(client: GrpcClient, keys: readonly number[]): Promise<number | undefined> {
    const version = this.#steps.length;
    const value = valueAt(version + 1);
    const changes = keys.map((at) =>
      at === keys.at(-1)
        ? { requestDeleteRange: { key: keyOf(at) } }
        : { requestPut: { key: keyOf(at), value } },
    );
    const isNext = { target: CompareTarget.VERSION, result: CompareResult.EQUAL, version };
    const request = {
      compare: [{ key: STEP_KEY, ...isNext }],
      success: [{ requestPut: { key: STEP_KEY } }, ...changes],
      failure: [{ requestRange: { key: STEP_KEY } }],
    };
    const response = await client.unary(KVService.txn, request, { deadlineMs: STEP_TIMEOUT_MS });
    return response.succeeded
      ? response.header?.revision
      : response.responses[0]?.responseRange?.kvs[0]?.modRevision;
  }

  async #list(client: GrpcClient, member: number): Promise<void> {
    const recent = this.#steps.at(-10)?.revision ?? this.#filledRevision + 1;
    const options = this.#random.pick<Options>([
      {},
      { countOnly: true },
      { limit: LIMIT },
      { minModRevision: recent },
      { revision: recent, countOnly: true },
      { revision: recent, limit: LIMIT },
    ]);
    const range = { ...RANGE, ...options, serializable: this.#random.chance(70) };
    const call = { deadlineMs: REQUEST_MS };
    const oldest = range.serializable ? 0 : (this.#steps.at(-1)?.revision ?? 0);
    try {
      let response: RangeResponse | undefined;
      if (this.#random.chance(25)) {
        const txn = await client.unary(KVService.txn, { success: [{ requestRange: range }] }, call);
        response = txn.responses[0]?.responseRange;
      } else response = await client.unary(KVService.range, range, call);
      const { count = -1, more = false, kvs = [], header } = response ?? {};
      const revision = options.revision ?? header?.revision ?? 0;
      if ((header?.revision ?? 0) < oldest)
        this.#violations.push(`a linearizable list of member ${member} lacks revision ${oldest}`);
      this.#listed.push({ member, options, revision, found: summary(count, more, kvs) });
    } catch (error) {
      if (options.revision === undefined && String(error).includes("compacted"))
        this.#violations.push(`a list of the current revision of member ${member}: ${error}`);
    }
  }

  #expected(revision: number, { limit, countOnly, minModRevision = 0 }: Options): string {
    const state = Array.from({ length: KEYS }, () => ({ step: 0, revision: 0, exists: true }));
    for (const [before, step] of this.#steps.entries()) {
      if (step.revision > revision) break;
      for (const at of step.keys)
        state[at] = { step: before + 1, revision: step.revision, exists: at !== step.keys.at(-1) };
    }
    const existing = [...state.entries()].filter(([, { exists }]) => exists);
    const passing = countOnly ? [] : existing.filter(([, key]) => key.revision >= minModRevision);
    const pairs = passing
      .slice(0, limit)
      .map(([at, { step }]) => ({ key: keyOf(at), value: valueAt(step) }));
    return summary(existing.length, pairs.length < passing.length, pairs);
  }
}
