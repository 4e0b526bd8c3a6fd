// SPDX-License-Identifier: Apache-2.0

import {
  type DeleteRangeRequest,
  RangeRequest,
  type RequestOp,
} from "../../api/gen/etcdserverpb.ts";
import { GrpcCode, type RpcError, rpcErrors } from "../../api/rpc-errors.ts";
import type { Steps } from "../../base/steps.ts";
import { type Request, SlicedRange } from "../../core/apply/index.ts";
import { KvView, type MvccStore } from "../../core/mvcc/index.ts";
import type { UnaryCall } from "../h2/index.ts";
import type { Slices } from "../replica/index.ts";
import type { Access } from "./auth/access.ts";
import { refuse } from "./service.ts";

/** Measured memory per deleted key until its entry is committed: this, and copies of the key. */
const BYTES_PER_KEY = 700;
const KEY_COPIES = 10;
/** So many keys at the start of a range stand for the length of all. */
const SAMPLED_KEYS = 1000;
const ROWS_PER_STEP = 1000;
/** A delete that needs more than this share of the limit waits until the previous one is on disk. */
const WAITING_SHARE = 1 / 4;
/** Then it is proposed all the same: the disk may have stalled. */
const WAIT_MS_MAX = 5000;

/** Resolves once the condition holds, or after the timeout. */
export type Until = (holds: () => boolean, timeoutMs: number) => Promise<unknown>;

export interface DeleteCheckOptions {
  readonly store: MvccStore;
  readonly slices: Slices;
  readonly access: Pick<Access, "write">;
  /** Memory for the changes of one entry. */
  readonly bytesMax: number;
  /** Without it, no delete waits. */
  readonly until?: Until | undefined;
}

/** `keyBytes`: of all keys together. */
const bytesFor = (keys: number, keyBytes: number): number =>
  keys * BYTES_PER_KEY + KEY_COPIES * keyBytes;

/**
 * Rejects deletes whose changes cannot fit in memory. Once proposed, such an entry would kill every
 * member, and again on replay. It is an estimate from the current state and this member's limit.
 */
export class DeleteCheck {
  readonly #options: DeleteCheckOptions;

  constructor(options: DeleteCheckOptions) {
    this.#options = options;
  }

  /** Whether the request has to pass `check` before it is proposed. */
  concerns(request: Request): boolean {
    const { store, bytesMax } = this.#options;
    if (request.kind !== "deleteRange" && request.kind !== "txn") return false;
    if (bytesFor(store.keyCount, store.keyBytesMax) <= bytesMax) return false;
    return request.kind === "txn"
      ? deletesRange(request.txn.success) || deletesRange(request.txn.failure)
      : request.deleteRange.rangeEnd.length > 0;
  }

  /** Counts the keys in slices; then calls `propose`, or fails the call. */
  check(call: UnaryCall, request: Request, propose: () => void): void {
    const { access, slices, bytesMax, store } = this.#options;
    // The error would show the size of a range to a caller without permission for it. The entry
    // decides on permissions: this member may not have applied a grant yet.
    if (access.write(call, request) !== undefined) return propose();
    const steps = this.#sizeOf(request);
    const step = (): boolean => {
      if (call.ended) {
        steps.return(NOTHING);
        call.release();
        return true;
      }
      const { done, value } = steps.next();
      if (done !== true) return false;
      // Ranges may overlap, but no key is deleted twice.
      const keys = Math.min(value.keys, store.keyCount);
      const bytes = keys === 0 ? 0 : (value.bytes * keys) / value.keys;
      if (bytes > bytesMax) refuse(call, tooLarge(keys, bytes, bytesMax));
      else if (bytes > WAITING_SHARE * bytesMax) this.#afterLargeChange(call, propose);
      else propose();
      return true;
    };
    if (!slices.run(step, call.peerAddress)) refuse(call, rpcErrors.requestTooManyRequests);
  }

  /** Two large deletes would fill the write buffer, and all other writes would wait for both. */
  #afterLargeChange(call: UnaryCall, propose: () => void): void {
    const { store, until } = this.#options;
    if (until === undefined || !store.hasLargeChange) return propose();
    const goOn = (): void => (call.ended ? call.release() : propose());
    until(() => !store.hasLargeChange, WAIT_MS_MAX).then(goOn, goOn);
  }

  *#sizeOf(request: Request): Steps<Size> {
    if (request.kind === "deleteRange") return yield* this.#ofRange(request.deleteRange);
    return request.kind === "txn" ? yield* this.#ofTxn(request.txn) : NOTHING;
  }

  /** The larger branch counts. */
  *#ofTxn({ success, failure }: Record<"success" | "failure", readonly RequestOp[]>): Steps<Size> {
    let largest = NOTHING;
    for (const branch of [success, failure]) {
      let sum = NOTHING;
      for (const { requestDeleteRange, requestTxn } of branch) {
        let size = NOTHING;
        if (requestDeleteRange !== undefined) size = yield* this.#ofRange(requestDeleteRange);
        else if (requestTxn !== undefined) size = yield* this.#ofTxn(requestTxn);
        sum = { keys: sum.keys + size.keys, bytes: sum.bytes + size.bytes };
      }
      if (sum.bytes > largest.bytes) largest = sum;
    }
    return largest;
  }

  *#ofRange({ key, rangeEnd }: DeleteRangeRequest): Steps<Size> {
    if (rangeEnd.length === 0) return NOTHING;
    const request = RangeRequest.create({ key, rangeEnd, limit: SAMPLED_KEYS, keysOnly: true });
    const sample = { keys: 0, bytes: 0 };
    const pair = (buffer: Uint8Array, start: number, end: number): void => {
      sample.keys++;
      sample.bytes += new KvView(buffer, start, end).key.length;
    };
    const range = new SlicedRange(this.#options.store, request, { begin: () => {}, pair });
    try {
      for (; range.result === undefined; yield) range.step(ROWS_PER_STEP);
    } finally {
      range.close();
    }
    // A snapshot from the leader has replaced the revision.
    if (range.result.kind === "error")
      return yield* this.#ofRange({ key, rangeEnd, prevKv: false });
    const { count } = range.result;
    const keyBytes = count === 0 ? 0 : (count * sample.bytes) / sample.keys;
    return { keys: count, bytes: bytesFor(count, keyBytes) };
  }
}

interface Size {
  readonly keys: number;
  readonly bytes: number;
}

const NOTHING: Size = { keys: 0, bytes: 0 };

function deletesRange(operations: readonly RequestOp[]): boolean {
  return operations.some(({ requestDeleteRange, requestTxn }) =>
    requestTxn === undefined
      ? requestDeleteRange !== undefined && requestDeleteRange.rangeEnd.length > 0
      : deletesRange(requestTxn.success) || deletesRange(requestTxn.failure),
  );
}

function tooLarge(keys: number, bytes: number, bytesMax: number): RpcError {
  const mebibytes = (count: number): string => `${Math.ceil(count / 2 ** 20)} MiB`;
  return {
    code: GrpcCode.resourceExhausted,
    message:
      `etcdx: deleting ${keys} keys in one request needs about ${mebibytes(bytes)} of memory, and ` +
      `the limit is ${mebibytes(bytesMax)} (see --memory-limit): nothing was deleted; delete at ` +
      `most ${Math.floor((keys * bytesMax) / bytes)} keys per request`,
  };
}
