// SPDX-License-Identifier: Apache-2.0

import type { PutRequest, RequestOp, TxnRequest } from "../../api/gen/etcdserverpb.ts";
import type { Request } from "./request.ts";
import { isNested, operationsIn } from "./txn-contents.ts";

/** Estimated overhead of a put besides its key and value. */
const PUT_OVERHEAD_BYTES = 256;
const LEASE_BYTES = 64;

/** Says whether the member's own store may grow; a local matter that never changes the state. */
export interface SpaceQuota {
  /** Whether a request of this cost fits, in bytes. */
  hasRoomFor(cost: number): boolean;
}

/**
 * What a request may add to the store, in bytes, as etcd estimates it: only puts and grants count,
 * and for a transaction only the larger branch.
 */
export function spaceCost(request: Request): number {
  switch (request.kind) {
    case "put":
      return putCost(request.put);
    case "txn":
      return txnCost(request.txn);
    case "leaseGrant":
      return LEASE_BYTES;
    default:
      return 0;
  }
}

/** What the counted writes may have added to the store, in bytes. A delete adds a tombstone. */
export function writtenCost(counters: Record<"puts" | "deletes" | "putBytes", number>): number {
  return PUT_OVERHEAD_BYTES * (counters.puts + counters.deletes) + counters.putBytes;
}

function putCost({ key, value }: PutRequest): number {
  return PUT_OVERHEAD_BYTES + key.length + value.length;
}

function txnCost(txn: TxnRequest): number {
  if (!isNested(txn)) return largerBranchCost(txn);
  const nested = new Map<TxnRequest, number>();
  // In reverse order, a transaction follows all that it contains.
  for (const { requestTxn } of operationsIn(txn).toReversed()) {
    if (requestTxn !== undefined) nested.set(requestTxn, largerBranchCost(requestTxn, nested));
  }
  return largerBranchCost(txn, nested);
}

type NestedCosts = ReadonlyMap<TxnRequest, number>;

function largerBranchCost({ success, failure }: TxnRequest, nested?: NestedCosts): number {
  return Math.max(branchCost(success, nested), branchCost(failure, nested));
}

function branchCost(operations: readonly RequestOp[], nested: NestedCosts | undefined): number {
  let cost = 0;
  for (const { requestPut, requestTxn } of operations) {
    if (requestPut !== undefined) cost += putCost(requestPut);
    else if (requestTxn !== undefined) cost += nested?.get(requestTxn) ?? 0;
  }
  return cost;
}
