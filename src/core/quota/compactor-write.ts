// SPDX-License-Identifier: Apache-2.0

import type { RequestOp } from "../../api/gen/etcdserverpb.ts";
import { binaryString } from "../../base/binary-string.ts";

/** kube-apiserver writes this key before each compaction, and does not compact if that fails. */
export const COMPACTOR_KEY = "compact_rev_key";
/** Its value is a revision in decimal. */
const VALUE_BYTES_MAX = 20;

/** Whether this branch of a transaction stores nothing but the compactor's revision. */
export function isCompactorBranch(operations: readonly RequestOp[]): boolean {
  const [only, more] = operations;
  if (only === undefined || more !== undefined) return only === undefined;
  const { requestPut: put, requestRange } = only;
  if (put === undefined) return requestRange !== undefined;
  // Every transaction comes here, so the length is compared first.
  if (put.key.length !== COMPACTOR_KEY.length) return false;
  return (
    binaryString(put.key) === COMPACTOR_KEY &&
    put.value.length <= VALUE_BYTES_MAX &&
    !put.ignoreValue
  );
}
