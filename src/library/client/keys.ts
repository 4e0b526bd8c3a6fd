// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../api/gen/etcdserverpb.ts";
import { behind } from "../../base/prefix-end.ts";
import {
  aBoolean,
  aCount,
  aFunction,
  anArray,
  anything,
  check,
  checkObject,
  checkOptions,
  LIMITS,
  type Rule,
  rejectOptions,
} from "./arguments.ts";
import type { Calls, Limits } from "./calls.ts";
import { Election } from "./elections.ts";
import { Hold, type HoldOptions, holdOptionsOf, waitInQueue } from "./holds.ts";
import { type Lease, leaseIdOf } from "./leases.ts";
import { checkDeleted, keyRange, RANGE, type Range } from "./ranges.ts";
import { Attempt, repeatedly } from "./transact.ts";
import {
  comparesOf,
  type Outcome,
  requestOf,
  resultOf,
  type Step,
  type Transaction,
} from "./transactions.ts";
import { Entry, isKey, type Key, keyBytes, type Value, valueBytes } from "./values.ts";
import { Watch } from "./watches.ts";

/** The first page of a long range; the next ones are as large as the pairs allow. */
const PAGE_PAIRS = 250;
const PAGE_PAIRS_MAX = 10_000;
const PAGE_BYTES = 4 * 1024 * 1024;

/** Options of a read. */
export interface ReadOptions extends Limits {
  /** Reads at this revision instead of the latest. */
  readonly revision?: number | undefined;
}

/** Options of a write. */
export interface PutOptions extends Limits {
  /** Attaches the key to this lease, or to the lease with this ID. */
  readonly lease?: Lease | bigint | undefined;
}

/** Options of a watch. `timeoutMs` limits only its creation. */
export interface WatchOptions extends Limits {
  /** Starts with the first event after this revision, instead of now. */
  readonly after?: number | undefined;
  /** Includes the previous key-value pair in each event. */
  readonly previous?: boolean | undefined;
}

interface Limited {
  /** The maximum number of keys. */
  readonly limit?: number | undefined;
}

const aLimit: Rule = (value) => (value === Infinity ? undefined : aCount(value));
const LIMITED_RANGE = { ...RANGE, limit: aLimit };
const TRANSACTION = { when: anArray, do: anArray, otherwise: anArray };
const PUT = { lease: anything, ...LIMITS };
const READ = { revision: aCount, ...LIMITS };
const WATCH = { after: aCount, previous: aBoolean, ...LIMITS };

/** The key-value API of a cluster, or of one namespace in it. */
export class Keys {
  protected readonly calls: Calls;
  readonly #namespace: Uint8Array;

  /** @internal */
  constructor(calls: Calls, namespace: Uint8Array) {
    this.calls = calls;
    this.#namespace = namespace;
  }

  /** A view that adds `prefix` to all keys, locks and elections, and strips it from results. */
  namespace(prefix: Key): Keys {
    return new Keys(this.calls, this.#at(prefix));
  }

  #at(key: Key): Uint8Array {
    return Buffer.concat([this.#namespace, keyBytes(key)]);
  }

  /** Stores a value, and returns the new revision. */
  async put(key: Key, value: Value, options: PutOptions = {}): Promise<number> {
    const { lease, ...limits } = checkOptions(options, PUT);
    const request = { key: this.#at(key), value: valueBytes(value), lease: leaseIdOf(lease) };
    const { header } = await this.calls.write(KVService.put, request, limits);
    return header?.revision ?? 0;
  }

  /** Reads a key; undefined if it does not exist. */
  async get(key: Key, options: ReadOptions = {}): Promise<Entry | undefined> {
    const { revision, ...limits } = checkOptions(options, READ);
    const request = { key: this.#at(key), revision };
    const { kvs } = await this.calls.read(KVService.range, request, limits);
    return kvs[0] && new Entry(kvs[0], this.#namespace.length);
  }

  /** Reads a range in key order. The array's `revision` is the revision of the read. */
  async getAll(
    range: Range & Limited = {},
    options?: ReadOptions,
  ): Promise<Entry[] & { readonly revision: number }> {
    const found: Entry[] = [];
    let revision = 0;
    for await (const page of this.#pages(range, options)) {
      revision = page.revision;
      for (const entry of page.entries) found.push(entry);
    }
    return Object.assign(found, { revision });
  }

  /** Iterates over a range of any size at one revision, with one page in memory at a time. */
  async *entries(range: Range & Limited = {}, options?: ReadOptions): AsyncGenerator<Entry> {
    for await (const { entries } of this.#pages(range, options)) yield* entries;
  }

  async *#pages(range: Range & Limited, options: ReadOptions = {}) {
    const { revision = 0, ...limits } = checkOptions(options, READ);
    const request = { ...keyRange(range, this.#namespace, LIMITED_RANGE), revision };
    let rest = range.limit ?? Infinity;
    let pairs = PAGE_PAIRS;
    while (rest > 0) {
      const limit = Math.min(pairs, rest);
      const answer = await this.calls.read(KVService.range, { ...request, limit }, limits);
      request.revision ||= answer.header?.revision ?? 0;
      const entries = answer.kvs.map((pair) => new Entry(pair, this.#namespace.length));
      yield { entries, revision: request.revision };
      const last = answer.kvs.at(-1);
      if (!answer.more || last === undefined) return;
      request.key = behind(last.key);
      rest -= entries.length;
      const bytes = entries.reduce((sum, each) => sum + each.bytes.length + each.key.length, 0);
      pairs = Math.ceil(Math.min((PAGE_BYTES * entries.length) / bytes, PAGE_PAIRS_MAX));
    }
  }

  /** Counts the keys in a range. */
  async count(range: Range = {}, options: ReadOptions = {}): Promise<number> {
    const { revision, ...limits } = checkOptions(options, READ);
    const request = { ...keyRange(range, this.#namespace), revision, countOnly: true };
    return (await this.calls.read(KVService.range, request, limits)).count;
  }

  /** Deletes a key, and returns whether it existed. */
  async delete(key: Key, limits?: Limits): Promise<boolean> {
    const request = { key: this.#at(key) };
    return (await this.calls.write(KVService.deleteRange, request, limits)).deleted > 0;
  }

  /** Deletes a range, and returns the number of keys. All keys are `{ from: "" }`; an empty prefix throws. */
  async deleteAll(range: Range, limits?: Limits): Promise<number> {
    checkDeleted(range);
    const request = keyRange(range, this.#namespace);
    return (await this.calls.write(KVService.deleteRange, request, limits)).deleted;
  }

  /** Atomically runs `do` if all conditions hold, and `otherwise` if not. */
  async transaction<
    const Do extends readonly Step[] = [],
    const Otherwise extends readonly Step[] = [],
  >(transaction: Transaction<Do, Otherwise>, limits?: Limits): Promise<Outcome<Do, Otherwise>> {
    checkObject("the transaction", transaction, TRANSACTION);
    const { when = [], do: steps = [], otherwise = [] } = transaction;
    const request = {
      compare: when.flatMap((condition) => comparesOf(condition, this.#namespace)),
      success: steps.map((step) => requestOf(step, this.#namespace)),
      failure: otherwise.map((step) => requestOf(step, this.#namespace)),
    };
    const answer = await this.calls.write(KVService.txn, request, limits);
    const { succeeded, responses } = answer;
    const results = (succeeded ? steps : otherwise).map((step, at) =>
      resultOf(step, responses[at], this.#namespace.length),
    );
    const revision = answer.header?.revision ?? 0;
    // The steps say what their results are; the compiler cannot follow them through `map`.
    return { succeeded, revision, results } as unknown as Outcome<Do, Otherwise>;
  }

  /**
   * Runs `work` as a serializable transaction. If a key that it read changes before the commit,
   * `work` runs again, so it should have no other side effects.
   * @throws {ConflictError} after 100 attempts
   */
  async transact<T>(work: (tx: Attempt) => T, options: Limits = {}): Promise<Awaited<T>> {
    check("the work", work, aFunction);
    const limits = checkOptions(options);
    const begin = (): Attempt => new Attempt(this.calls, this.#namespace, limits);
    return await repeatedly(work, begin, limits);
  }

  /** Watches a key or a range. Leave the loop, or close the watch, to cancel it. */
  watch(keys: Key | Range, options: WatchOptions = {}): Watch {
    const { after, previous, ...limits } = checkOptions(options, WATCH);
    const request = {
      ...(isKey(keys) ? { key: this.#at(keys) } : keyRange(keys, this.#namespace)),
      startRevision: after === undefined ? 0 : after + 1,
      prevKv: previous,
      // So that an idle watch can resume after a compaction.
      progressNotify: true,
    };
    return new Watch(this.calls, request, this.#namespace.length, limits);
  }

  /**
   * Acquires a lock. The key prefix `name/` belongs to the lock: any other key under it counts as
   * a holder.
   */
  lock(name: Key, options?: HoldOptions): Promise<Hold>;
  /**
   * Runs `work` under a lock, releases it, and returns the result.
   * @throws {LeaseLostError} if the lock was lost before `work` finished
   */
  lock<T>(name: Key, work: (lock: Hold) => T, options?: HoldOptions): Promise<Awaited<T>>;
  async lock<T>(
    name: Key,
    first?: HoldOptions | ((lock: Hold) => T),
    second?: HoldOptions,
  ): Promise<Hold | Awaited<T>> {
    const options = holdOptionsOf(first, second);
    const own = await waitInQueue(this.calls, this.#at(name), new Uint8Array(), options);
    const lock = new Hold(this.calls, own);
    return typeof first === "function" ? Hold.during(lock, first) : lock;
  }

  /** The leader election under the key prefix `name/`. */
  election(name: Key): Election {
    rejectOptions(arguments[1]);
    return new Election(this.calls, this.#at(name));
  }
}
