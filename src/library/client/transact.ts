// SPDX-License-Identifier: Apache-2.0

import {
  type Compare,
  Compare_CompareTarget,
  KVService,
  type RangeResponse,
  type RequestOp,
} from "../../api/gen/etcdserverpb.ts";
import { KeyValue } from "../../api/gen/mvccpb.ts";
import type { Init } from "../../api/message-codec.ts";
import { within } from "../../client/index.ts";
import { anything, checkOptions, rejectOptions } from "./arguments.ts";
import type { Calls, Limits } from "./calls.ts";
import { CompactedError, ConflictError } from "./errors.ts";
import { type Lease, leaseIdOf } from "./leases.ts";
import { Entry, type Key, keyBytes, type Value, valueBytes } from "./values.ts";

const ATTEMPTS_MAX = 100;
const PAUSE_MS_MAX = 50;

/** One attempt of `transact`: reads from one revision, and buffers writes until the commit. */
export class Attempt {
  readonly #calls: Calls;
  readonly #namespace: Uint8Array;
  readonly #limits: Limits;
  readonly #read = new Map<string, Entry | undefined>();
  readonly #steps = new Map<string, Init<RequestOp>>();
  #isCommitted = false;
  /** The first read, whose revision the others follow. */
  #first: Promise<RangeResponse> | undefined;

  /** @internal */
  constructor(calls: Calls, namespace: Uint8Array, limits: Limits) {
    this.#calls = calls;
    this.#namespace = namespace;
    this.#limits = limits;
  }

  /** Reads a key at the attempt's revision, or the attempt's own write to it. */
  async get(key: Key): Promise<Entry | undefined> {
    rejectOptions(arguments[1]);
    const name = nameOf(key);
    const step = this.#steps.get(name);
    if (step !== undefined) {
      if (step.requestPut === undefined) return undefined;
      const pair = KeyValue.create({
        key: keyBytes(key),
        value: Buffer.from(step.requestPut.value ?? ""),
      });
      return new Entry(pair, 0);
    }
    if (this.#read.has(name)) return this.#read.get(name);
    const reading =
      this.#first?.then(({ header }) => this.#range(key, header?.revision)) ?? this.#range(key);
    this.#first ??= reading;
    const { kvs } = await reading;
    const entry = kvs[0] && new Entry(kvs[0], this.#namespace.length);
    this.#read.set(name, entry);
    return entry;
  }

  #range(key: Key, revision?: number): Promise<RangeResponse> {
    return this.#calls.read(KVService.range, { key: this.#at(key), revision }, this.#limits);
  }

  /** Buffers a write of the value as it is now. */
  put(key: Key, value: Value, options: { readonly lease?: Lease | bigint | undefined } = {}): void {
    const lease = leaseIdOf(checkOptions(options, { lease: anything }).lease);
    this.#buffer(key, { requestPut: { key: this.#at(key), value: valueBytes(value), lease } });
  }

  /** Buffers a deletion. */
  delete(key: Key): void {
    rejectOptions(arguments[1]);
    this.#buffer(key, { requestDeleteRange: { key: this.#at(key) } });
  }

  #buffer(key: Key, step: Init<RequestOp>): void {
    if (this.#isCommitted) throw new TypeError("the transaction is over: an `await` is missing");
    this.#steps.set(nameOf(key), step);
  }

  /** Applies the writes unless a key that was read has changed. `transact` calls it. */
  async commit(): Promise<boolean> {
    this.#isCommitted = true;
    if (this.#steps.size === 0) return true;
    const compare = [...this.#read].map(([name, entry]): Init<Compare> => {
      const key = this.#at(Buffer.from(name, "latin1"));
      return { key, target: Compare_CompareTarget.MOD, modRevision: entry?.revision ?? 0 };
    });
    const success = [...this.#steps.values()];
    const request = { compare, success };
    return (await this.#calls.write(KVService.txn, request, this.#limits)).succeeded;
  }

  #at(key: Key): Uint8Array {
    return Buffer.concat([this.#namespace, keyBytes(key)]);
  }
}

/** A name for a key, which is equal whether the key is given as text or as bytes. */
function nameOf(key: Key): string {
  return Buffer.from(keyBytes(key)).toString("latin1");
}

/**
 * Runs the work again until no other client has changed what it read.
 * @throws {ConflictError} after many attempts, and what the work throws: then nothing is written
 */
export async function repeatedly<T>(
  work: (attempt: Attempt) => T,
  begin: () => Attempt,
  { signal }: Limits,
): Promise<Awaited<T>> {
  for (let count = 0; count < ATTEMPTS_MAX; count++) {
    const attempt = begin();
    try {
      const result = await work(attempt);
      if (await attempt.commit()) return result;
    } catch (error) {
      // The revision that it read has been compacted.
      if (!(error instanceof CompactedError)) throw error;
    }
    await within(Math.random() * Math.min(2 ** count, PAUSE_MS_MAX), signal ? { signal } : {});
    signal?.throwIfAborted();
  }
  throw new ConflictError(`others have changed the same keys ${ATTEMPTS_MAX} times`);
}
