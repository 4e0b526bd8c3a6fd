// SPDX-License-Identifier: Apache-2.0

import {
  KVService,
  type RequestOp,
  type TxnResponse,
  WatchCreateRequest,
} from "../../api/gen/etcdserverpb.ts";
import { Event_EventType as EventType, type KeyValue } from "../../api/gen/mvccpb.ts";
import { GrpcCode, rpcErrors } from "../../api/rpc-errors.ts";
import { binaryString, bytesOf } from "../../base/binary-string.ts";
import { type CallOptions, RpcError } from "../../client/index.ts";
import { callerWith } from "./caller.ts";
import { leasedAnswer } from "./leased-answer.ts";
import { createdAt, type LeasingDependencies, listener, REVOKED } from "./leasing-session.ts";
import type { OwnedKey, OwnedKeys } from "./owned-keys.ts";
import { enclosing, type KeyRange } from "./range-cache.ts";

/** How often a write asks other proxies for its keys before it fails. */
const ATTEMPTS_MAX = 100;
/** Leasing keys that a write revokes in one transaction; further ones follow. */
const REVOKES_MAX = 500;
/** How long a write waits for a leasing key that its caller may not watch. */
const UNSEEN_MS = 500;

/** Writes that wait until no other proxy serves their keys from memory. */
export class LeasedWrites {
  readonly #dependencies: LeasingDependencies;

  constructor(dependencies: LeasingDependencies) {
    this.#dependencies = dependencies;
  }

  /**
   * @param operation with the namespace's prefix
   * @param written the keys that it may write, without that prefix
   * @param owned what this proxy owns, if the caller may know it
   * @returns the response to a transaction with the operation's result first
   * @throws {RpcError} with the status of the cluster
   */
  async write(
    operation: Partial<RequestOp>,
    written: readonly KeyRange[],
    owned: () => OwnedKeys | undefined,
    options: CallOptions,
  ): Promise<TxnResponse> {
    let ranges = distinct(written);
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      // For a range this proxy gives up its own keys like all others.
      const keys = ranges.every(({ rangeEnd }) => rangeEnd.length === 0) ? owned() : undefined;
      const response = await this.#attempt(operation, ranges, keys, options).catch(
        (error: unknown) => {
          if (ranges.length > 1 && isTooLong(error)) return undefined;
          throw error;
        },
      );
      if (response === undefined) {
        // A transaction has few operations, and the caller's may need all of them.
        ranges = [enclosing(ranges)];
        continue;
      }
      if (response.succeeded) return response;
      const found = response.responses.flatMap(({ responseRange }) => responseRange?.kvs ?? []);
      // The proxy may have acquired a key just before.
      const others = found.filter((pair) => keys?.owns(this.#ownedKey(pair)) !== true);
      const revoked = others.slice(0, REVOKES_MAX);
      await Promise.all(revoked.map((pair) => this.#revoke(pair, options)));
    }
    const text = "etcdx: other proxies keep acquiring the keys of this write: try again later";
    throw new RpcError(GrpcCode.unavailable, text);
  }

  /** Writes if no other proxy owns the keys; otherwise the response has their leasing keys. */
  async #attempt(
    operation: Partial<RequestOp>,
    ranges: readonly KeyRange[],
    keys: OwnedKeys | undefined,
    options: CallOptions,
  ): Promise<TxnResponse> {
    const { data, leases, link } = this.#dependencies;
    const own = ranges.flatMap(({ key }) => keys?.beginWrite(binaryString(key)) ?? []);
    const revisions = new Map(own.map(({ key, createRevision }) => [key, createRevision]));
    const guards = ranges.map(({ key, rangeEnd }) => ({
      span: leases.span({ key, rangeEnd }),
      revision: revisions.get(binaryString(key)) ?? 0,
    }));
    const news = own.map(({ key }) => ({ requestRange: { key: data.key(bytesOf(key)) } }));
    const request = {
      compare: guards.map(({ span, revision }) => createdAt(span, revision)),
      success: [operation, ...news],
      failure: guards.map(({ span }) => ({ requestRange: { ...span, limit: REVOKES_MAX } })),
    };
    let isDone = false;
    try {
      const response = await link.with((client) => client.call(KVService.txn, request, options));
      isDone = response.succeeded;
      if (isDone) {
        for (const [at, { key }] of own.entries()) {
          leasedAnswer(bytesOf(key), response, at + 1, data, keys);
        }
      }
      return response;
    } finally {
      // Without a result the write may still happen, but not without the leasing key.
      for (const owned of own) {
        if (isDone) keys?.endWrite(owned);
        else keys?.leave(owned);
      }
    }
  }

  #ownedKey({ key, createRevision }: KeyValue): OwnedKey {
    return { key: binaryString(this.#dependencies.leases.shown(key)), createRevision };
  }

  /** Asks a key's owner to delete its leasing key, and waits for it, or for the end of its lease. */
  async #revoke({ key, createRevision }: KeyValue, options: CallOptions): Promise<void> {
    const request = {
      compare: [createdAt({ key }, createRevision)],
      success: [{ requestPut: { key, value: REVOKED, ignoreLease: true } }],
    };
    const { header, succeeded } = await this.#dependencies.link.with((client) =>
      client.call(KVService.txn, request, options),
    );
    if (succeeded) await this.#untilGone(key, (header?.revision ?? 0) + 1, options);
  }

  async #untilGone(key: Uint8Array, startRevision: number, options: CallOptions): Promise<void> {
    const { signal, metadata = {} } = options;
    if (signal?.aborted === true) return;
    const gone = Promise.withResolvers<void>();
    const client = listener(
      ({ type }) => type === EventType.DELETE && gone.resolve(),
      () => setTimeout(gone.resolve, UNSEEN_MS),
    );
    const request = WatchCreateRequest.create({ key, startRevision });
    const cancel = this.#dependencies.watch.follow(client, request, callerWith(metadata));
    signal?.addEventListener("abort", () => gone.resolve());
    await gone.promise.finally(cancel);
  }
}

/** Both branches of a transaction may write the same keys. */
function distinct(ranges: readonly KeyRange[]): KeyRange[] {
  const named = ranges.map((range) => {
    const { key, rangeEnd } = range;
    return [`${key.length} ${binaryString(key)}${binaryString(rangeEnd)}`, range] as const;
  });
  return [...new Map(named).values()];
}

function isTooLong(error: unknown): boolean {
  return error instanceof RpcError && error.details === rpcErrors.tooManyOps.message;
}
