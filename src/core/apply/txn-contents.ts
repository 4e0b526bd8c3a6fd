// SPDX-License-Identifier: Apache-2.0
//
// Nothing that reads a committed transaction may recurse: etcd can nest it deeper than the stack (ADR 81).

import type { PutRequest, RequestOp, TxnRequest } from "../../api/gen/etcdserverpb.ts";

type Branches = (txn: TxnRequest) => readonly RequestOp[];

const bothBranches: Branches = ({ success, failure }) => [...success, ...failure];

const isTxn = ({ requestTxn }: RequestOp): boolean => requestTxn !== undefined;

/** Whether either branch contains a transaction. */
export function isNested({ success, failure }: TxnRequest): boolean {
  return success.some(isTxn) || failure.some(isTxn);
}

/** The operations at any depth, in their order. A nested transaction precedes its own operations. */
export function operationsIn(txn: TxnRequest, branches = bothBranches): readonly RequestOp[] {
  const outermost = branches(txn);
  if (!outermost.some(isTxn)) return outermost;
  const found: RequestOp[] = [];
  const pending = outermost.toReversed();
  for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
    found.push(next);
    if (next.requestTxn === undefined) continue;
    for (const inner of branches(next.requestTxn).toReversed()) pending.push(inner);
  }
  return found;
}

/** The puts of both branches, nested ones included. */
export function putsOf(txn: TxnRequest): PutRequest[] {
  return operationsIn(txn).flatMap(({ requestPut }) => requestPut ?? []);
}

/** Whether either branch, at any depth, deletes a range or copies a value, and so can change far more than its own bytes. */
export function mayOutgrowItsSize(txn: TxnRequest): boolean {
  return operationsIn(txn).some(
    ({ requestDeleteRange, requestPut }) =>
      requestDeleteRange?.rangeEnd.length || requestPut?.ignoreValue,
  );
}
