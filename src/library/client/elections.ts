// SPDX-License-Identifier: Apache-2.0

import { KVService } from "../../api/gen/etcdserverpb.ts";
import { createdAt, firstIn, queueRange } from "../../api/key-queue.ts";
import { aSignal, checkOptions } from "./arguments.ts";
import type { Calls, Limits } from "./calls.ts";
import { LeaseLostError } from "./errors.ts";
import { Hold, type HoldOptions, holdOptionsOf, waitInQueue } from "./holds.ts";
import type { FirstKey } from "./queue.ts";
import { Entry, type Value, valueBytes } from "./values.ts";
import { Watch } from "./watches.ts";

/** The leadership of an election, until it is released or lost. */
export class Leadership extends Hold {
  readonly #calls: Calls;
  readonly #own: FirstKey;

  /** @internal */
  constructor(calls: Calls, own: FirstKey) {
    super(calls, own);
    this.#calls = calls;
    this.#own = own;
  }

  /**
   * Updates the leader's value without a new election.
   * @throws {LeaseLostError} if the leadership was lost
   */
  async proclaim(value: Value, limits?: Limits): Promise<void> {
    const { key, revision, lease } = this.#own;
    const put = { key, value: valueBytes(value), lease: lease.id };
    const request = { compare: [createdAt(key, revision)], success: [{ requestPut: put }] };
    const { succeeded } = await this.#calls.write(KVService.txn, request, limits);
    if (succeeded) return;
    const reason = new LeaseLostError("another one leads");
    this.lose(reason);
    throw reason;
  }
}

/** A leader election, compatible with etcd's Go client and `etcdctl elect`. */
export class Election {
  readonly #calls: Calls;
  readonly #name: Uint8Array;

  /** @internal */
  constructor(calls: Calls, name: Uint8Array) {
    this.#calls = calls;
    this.#name = name;
  }

  /** Waits until this candidate is the leader. Observers see `value`. */
  campaign(value: Value, options?: HoldOptions): Promise<Leadership>;
  /**
   * Runs `work` as the leader, resigns, and returns its result.
   * @throws {LeaseLostError} if the leadership was lost before `work` finished
   */
  campaign<T>(
    value: Value,
    work: (leadership: Leadership) => T,
    options?: HoldOptions,
  ): Promise<Awaited<T>>;
  async campaign<T>(
    value: Value,
    first?: HoldOptions | ((leadership: Leadership) => T),
    second?: HoldOptions,
  ): Promise<Leadership | Awaited<T>> {
    const options = holdOptionsOf(first, second);
    const own = await waitInQueue(this.#calls, this.#name, valueBytes(value), options);
    const leadership = new Leadership(this.#calls, own);
    return typeof first === "function" ? Hold.during(leadership, first) : leadership;
  }

  /** The current leader's key and value; undefined if there is no leader. */
  async leader(limits?: Limits): Promise<Entry | undefined> {
    return (await this.#read(limits)).leader;
  }

  async #read(limits?: Limits) {
    const { kvs, header } = await this.#calls.read(KVService.range, firstIn(this.#name), limits);
    const leader = kvs[0] && new Entry(kvs[0], this.#name.length + 1);
    return { leader, revision: header?.revision ?? 0 };
  }

  /**
   * Yields the current leader, and then each new leader or value. As in etcd, it yields nothing
   * when the last candidate resigns.
   */
  async *observe(options: Pick<Limits, "signal"> = {}): AsyncGenerator<Entry> {
    const { signal } = checkOptions(options, { signal: aSignal });
    let { leader, revision } = await this.#read({ signal });
    if (leader !== undefined) yield leader;
    const request = { ...queueRange(this.#name), startRevision: revision + 1 };
    await using watch = new Watch(this.#calls, request, 0, { signal });
    for await (const _ of watch) {
      const before = leader?.revision;
      ({ leader } = await this.#read({ signal }));
      if (leader !== undefined && leader.revision !== before) yield leader;
    }
  }
}
