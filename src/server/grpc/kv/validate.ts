// SPDX-License-Identifier: Apache-2.0

import type {
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  RequestOp,
  TxnRequest,
} from "../../../api/gen/etcdserverpb.ts";
import { type RpcError, rpcErrors } from "../../../api/rpc-errors.ts";
import { binaryString, bytesOf } from "../../../base/binary-string.ts";
import { IntervalTree } from "../../../base/interval-tree.ts";

const SORT_ORDER_LAST = 2;
const SORT_TARGET_LAST = 4;

/** Why a range is refused before any further checks, if so. */
export function checkRange(request: RangeRequest): RpcError | undefined {
  if (request.key.length === 0) return rpcErrors.emptyKey;
  const { sortOrder, sortTarget } = request;
  if (sortOrder < 0 || sortOrder > SORT_ORDER_LAST) return rpcErrors.invalidSortOption;
  if (sortTarget < 0 || sortTarget > SORT_TARGET_LAST) return rpcErrors.invalidSortOption;
  return undefined;
}

export function checkPut(request: PutRequest): RpcError | undefined {
  if (request.key.length === 0) return rpcErrors.emptyKey;
  if (request.ignoreValue && request.value.length !== 0) return rpcErrors.valueProvided;
  if (request.ignoreLease && request.lease !== 0n) return rpcErrors.leaseProvided;
  return undefined;
}

export function checkDeleteRange(request: DeleteRangeRequest): RpcError | undefined {
  return request.key.length === 0 ? rpcErrors.emptyKey : undefined;
}

/** All rules for a transaction: sizes, each operation, and keys written twice. */
export function checkTxn(request: TxnRequest, operationsMax: number): RpcError | undefined {
  return checkTxnOperations(request, operationsMax) ?? checkTxnKeys(request);
}

/** The longest of the three lists counts; nested transactions may use the rest of the limit. */
function checkTxnOperations(request: TxnRequest, operationsMax: number): RpcError | undefined {
  const { compare, success, failure } = request;
  const longest = Math.max(compare.length, success.length, failure.length);
  if (longest > operationsMax) return rpcErrors.tooManyOps;
  if (compare.some((item) => item.key.length === 0)) return rpcErrors.emptyKey;
  for (const operation of [...success, ...failure]) {
    const error = checkOperation(operation, operationsMax - longest);
    if (error !== undefined) return error;
  }
  return undefined;
}

function checkOperation(operation: RequestOp, operationsMax: number): RpcError | undefined {
  const { requestRange, requestPut, requestDeleteRange, requestTxn } = operation;
  if (requestRange !== undefined) return checkRange(requestRange);
  if (requestPut !== undefined) return checkPut(requestPut);
  if (requestDeleteRange !== undefined) return checkDeleteRange(requestDeleteRange);
  if (requestTxn !== undefined) return checkTxnOperations(requestTxn, operationsMax);
  return rpcErrors.keyNotFound;
}

function checkTxnKeys(request: TxnRequest): RpcError | undefined {
  const areDistinct = hasDistinctWrites(request.success) && hasDistinctWrites(request.failure);
  return areDistinct ? undefined : rpcErrors.duplicateKey;
}

function hasDistinctWrites(operations: readonly RequestOp[]): boolean {
  // Each write of Kubernetes is a transaction with one operation, which has nothing to conflict with.
  const isSingle = operations.length <= 1 && operations[0]?.requestTxn === undefined;
  return isSingle || writesOf(operations) !== undefined;
}

/** Keys that a list of operations may put, and ranges that it may delete. */
interface Writes {
  readonly puts: Set<string>;
  readonly deletes: DeleteRangeRequest[];
  /** The deletes of single keys and of ranges, for lookups. */
  readonly deletedKeys: Set<string>;
  readonly deletedRanges: IntervalTree<true>;
}

/**
 * Collects the keys that a list of operations may write; undefined if a key could be put twice, or
 * put and deleted. Branches of one nested transaction exclude each other; siblings do not.
 */
function writesOf(operations: readonly RequestOp[]): Writes | undefined {
  const writes: Writes = {
    puts: new Set(),
    deletes: [],
    deletedKeys: new Set(),
    deletedRanges: new IntervalTree(),
  };
  for (const { requestDeleteRange } of operations) {
    if (requestDeleteRange !== undefined) addDelete(writes, requestDeleteRange);
  }
  for (const { requestTxn } of operations) {
    if (requestTxn !== undefined && !addNested(writes, requestTxn)) return undefined;
  }
  for (const { requestPut } of operations) {
    if (requestPut !== undefined && !addPut(writes, binaryString(requestPut.key))) return undefined;
  }
  return writes;
}

function addNested(writes: Writes, txn: TxnRequest): boolean {
  const success = writesOf(txn.success);
  const failure = writesOf(txn.failure);
  if (success === undefined || failure === undefined) return false;
  for (const key of success.puts) if (!addPut(writes, key)) return false;
  for (const key of failure.puts) {
    if (success.puts.has(key)) continue;
    if (!addPut(writes, key)) return false;
  }
  for (const range of [...success.deletes, ...failure.deletes]) addDelete(writes, range);
  return true;
}

function addDelete(writes: Writes, range: DeleteRangeRequest): void {
  const { key, rangeEnd } = range;
  writes.deletes.push(range);
  if (rangeEnd.length === 0) writes.deletedKeys.add(binaryString(key));
  // An end of one zero byte gives an empty range here, as in etcd's check: clients delete from a
  // key on, and put a later key in the same transaction.
  else writes.deletedRanges.set({ start: key, end: rangeEnd }, true);
}

function addPut(writes: Writes, key: string): boolean {
  const found: true[] = [];
  if (writes.deletedRanges.size > 0) writes.deletedRanges.collect(bytesOf(key), found);
  if (writes.puts.has(key) || writes.deletedKeys.has(key) || found.length > 0) return false;
  writes.puts.add(key);
  return true;
}
