// SPDX-License-Identifier: Apache-2.0

import { siBytes } from "../../base/si-bytes.ts";
import type { Backend } from "../../core/backend/index.ts";
import { Lessor } from "../../core/lease/index.ts";
import { MvccStore } from "../../core/mvcc/index.ts";
import { DataDirError } from "../bootstrap/index.ts";
import { bytesForLeased } from "../grpc/index.ts";

/**
 * Refuses a takeover if the end of a lease would need more than `bytesMax`. An expiry cannot be rejected,
 * so it would kill the member, and again at each start.
 */
export function rejectLargeLeases(backend: Backend, bytesMax: number): void {
  const store = new MvccStore(backend);
  if (bytesForLeased(store.keyCount, store.keyBytesMax) <= bytesMax) return;
  for (const id of new Lessor(backend).ids()) {
    const { keys, keyBytes } = store.sizeOfLease(id);
    const bytes = Math.round(bytesForLeased(keys, keyBytes));
    if (bytes <= bytesMax) continue;
    throw new DataDirError(
      `the end of lease ${BigInt.asUintN(64, id).toString(16)} with ${keys} keys would need ${siBytes(bytes)} of memory, and ${siBytes(bytesMax)} are allowed: ` +
        "raise --memory-limit and the container's limit, or start etcd again and delete the lease's keys",
    );
  }
}
