// SPDX-License-Identifier: Apache-2.0
//
// A read at a revision that a restore skipped fails as compacted. Transactions that write are log
// entries, and are applied as etcd applies them.

import type { RangeRequest, TxnRequest } from "../../../api/gen/etcdserverpb.ts";
import { type RpcError, rpcErrors } from "../../../api/rpc-errors.ts";
import type { MvccStore } from "../../../core/mvcc/index.ts";

type Store = Pick<MvccStore, "bumpAfter">;

export function skippedInRange(store: Store, { revision }: RangeRequest): RpcError | undefined {
  return store.bumpAfter(revision) === undefined ? undefined : rpcErrors.compacted;
}

/** Either branch counts: the revision shows that the client has seen another history. */
export function skippedInTxn(store: Store, txn: TxnRequest): RpcError | undefined {
  for (const branch of [txn.success, txn.failure]) {
    for (const { requestRange, requestTxn } of branch) {
      const error = requestRange
        ? skippedInRange(store, requestRange)
        : requestTxn && skippedInTxn(store, requestTxn);
      if (error !== undefined) return error;
    }
  }
  return undefined;
}
