// SPDX-License-Identifier: Apache-2.0

import type { DeleteRangeRequest, PutRequest } from "../../api/gen/etcdserverpb.ts";
import { EMPTY_BYTES } from "../../base/bytes.ts";
import type { Steps } from "../../base/steps.ts";
import type { Lessor } from "../lease/index.ts";
import type { KvView, PreviousPairs, WriteTxn } from "../mvcc/index.ts";
import { type ApplyContext, heldBytesOf } from "./apply-context.ts";
import type { RangeSource } from "./range.ts";
import type { ApplyError, DeleteRangeResult, PutResult } from "./result.ts";

function current(source: RangeSource, key: Uint8Array): KvView | undefined {
  const selected = source.range(key, EMPTY_BYTES, {
    revision: 0,
    limit: 1,
    countOnly: false,
    keysOnly: false,
  });
  return selected.kind === "ok" ? selected.kvs[0] : undefined;
}

/** Why a put is refused in this state; checked before anything of its request is written. */
export function checkPut(
  source: RangeSource,
  leases: Lessor,
  put: PutRequest,
): ApplyError | undefined {
  if (put.lease !== 0n && !leases.has(put.lease)) return "leaseNotFound";
  if ((put.ignoreValue || put.ignoreLease) && current(source, put.key) === undefined) {
    return "keyNotFound";
  }
  return undefined;
}

/** Writes one pair; `checkPut` has passed. */
export function executePut(txn: WriteTxn, put: PutRequest, context: ApplyContext): PutResult {
  const { ignoreValue, ignoreLease } = put;
  const wantsPrevious = put.prevKv && context.wantsPairs;
  const previous = ignoreValue || ignoreLease || wantsPrevious ? current(txn, put.key) : undefined;
  const value = ignoreValue && previous !== undefined ? previous.value : put.value;
  const lease = ignoreLease && previous !== undefined ? previous.lease : put.lease;
  const revision = txn.put(put.key, value, lease);
  if (wantsPrevious && previous !== undefined) context.hold(heldBytesOf(previous));
  return { kind: "put", revision, previous: wantsPrevious ? previous : undefined };
}

/** Deletes the live keys of a range. */
export function* executeDeleteRange(
  txn: WriteTxn,
  { key, rangeEnd, prevKv }: DeleteRangeRequest,
  context: ApplyContext,
): Steps<DeleteRangeResult> {
  const pairs = prevKv ? new DeletedPairs(context) : undefined;
  const deleted = yield* txn.deleteInSteps(key, rangeEnd, context.keysPerStep, pairs);
  return { kind: "deleteRange", deleted, previous: pairs?.kvs ?? [], revision: txn.revision };
}

class DeletedPairs implements PreviousPairs {
  kvs: KvView[] = [];
  readonly #context: ApplyContext;

  constructor(context: ApplyContext) {
    this.#context = context;
  }

  get isWanted(): boolean {
    return this.#context.wantsPairs;
  }

  add(pair: KvView): void {
    this.#context.hold(heldBytesOf(pair));
    if (this.isWanted) this.kvs.push(pair);
    else this.kvs = [];
  }
}
