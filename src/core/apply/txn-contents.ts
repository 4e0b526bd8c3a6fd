// SPDX-License-Identifier: Apache-2.0

import type { PutRequest, RequestOp, TxnRequest } from "../../api/gen/etcdserverpb.ts";

/** The puts of both branches, nested ones included. */
export function putsOf({ success, failure }: TxnRequest): PutRequest[] {
  return [...success, ...failure].flatMap(
    ({ requestPut, requestTxn }) => requestPut ?? (requestTxn ? putsOf(requestTxn) : []),
  );
}

export function deletesRange(operations: readonly RequestOp[]): boolean {
  return operations.some(({ requestDeleteRange, requestTxn }) =>
    requestTxn === undefined
      ? requestDeleteRange !== undefined && requestDeleteRange.rangeEnd.length > 0
      : deletesRange(requestTxn.success) || deletesRange(requestTxn.failure),
  );
}
