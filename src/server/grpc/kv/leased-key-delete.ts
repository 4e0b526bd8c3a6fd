// SPDX-License-Identifier: Apache-2.0

import { DeleteRangeRequest, KVService, TxnRequest } from "../../../api/gen/etcdserverpb.ts";
import { unlessUnreadable } from "../../../core/backend/index.ts";
import type { MvccStore } from "../../../core/mvcc/index.ts";

/**
 * Whether a request only deletes one key that has a lease. This is how etcd's Go client unlocks a mutex
 * (a delete) and resigns from an election (a delete behind one compare).
 */
export function deletesLeasedKey(
  path: string,
  message: Uint8Array,
  store: Pick<MvccStore, "head">,
): boolean {
  const request = onlyDelete(path, message);
  if (request === undefined || request.key.length === 0 || request.rangeEnd.length > 0)
    return false;
  return (unlessUnreadable(() => store.head(request.key))?.lease ?? 0n) !== 0n;
}

function onlyDelete(path: string, message: Uint8Array): DeleteRangeRequest | undefined {
  try {
    if (path === KVService.deleteRange.path) return DeleteRangeRequest.decode(message);
    if (path !== KVService.txn.path) return undefined;
    const { compare, success, failure } = TxnRequest.decode(message);
    const isSmall = compare.length <= 1 && compare.every(({ rangeEnd }) => rangeEnd.length === 0);
    return isSmall && success.length === 1 && failure.length === 0
      ? success[0]?.requestDeleteRange
      : undefined;
  } catch {
    // A malformed request releases nothing.
    return undefined;
  }
}
