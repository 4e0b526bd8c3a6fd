// SPDX-License-Identifier: Apache-2.0

import type { Logger } from "../../../base/contracts/logger.ts";
import type { Timers } from "../../../base/contracts/timers.ts";
import { siBytes } from "../../../base/si-bytes.ts";
import type { Lessor } from "../../../core/lease/index.ts";
import type { MvccStore } from "../../../core/mvcc/index.ts";
import { bytesForLeased } from "../../grpc/index.ts";

const CALLER = "assembly/logs/large-leases-log.ts";
/** Leases are read only while the remaining keys could exceed the limit at this average length. */
const KEY_BYTES_MAX = 1024;
const LEASES_PER_TURN = 16;

/**
 * Warns once of each lease whose revoke would need more than `bytesMax`. Puts cannot make such a lease,
 * but it can come from etcd or from a higher memory limit. Returns a function that stops the search.
 */
export function logLargeLeases(
  replica: { readonly store: MvccStore; readonly leases: Pick<Lessor, "ids"> },
  bytesMax: number,
  { timers, logger }: { readonly timers: Pick<Timers, "soon">; readonly logger: Logger },
): () => void {
  let keysLeft = replica.store.leasedKeyCount;
  const mayExceed = (): boolean => bytesForLeased(keysLeft, keysLeft * KEY_BYTES_MAX) > bytesMax;
  const ids = mayExceed() ? replica.leases.ids() : [];
  const check = (id: bigint): void => {
    const { keys, keyBytes } = replica.store.sizeOfLease(id);
    keysLeft -= keys;
    if (bytesForLeased(keys, keyBytes) <= bytesMax) return;
    logger.log("warn", CALLER, "the revoke or expiry of a lease may exceed the memory limit", {
      "lease-id": BigInt.asUintN(64, id).toString(16),
      keys,
      needed: siBytes(Math.round(bytesForLeased(keys, keyBytes))),
      fix: "delete its keys in parts before it ends, or raise --memory-limit and the container's limit",
    });
  };
  const step = (): void => {
    try {
      for (const id of ids.splice(-LEASES_PER_TURN)) check(id);
    } catch {
      // The store has reported the page that it cannot read.
      return;
    }
    if (ids.length > 0 && mayExceed()) cancel = timers.soon(step);
  };
  let cancel = timers.soon(step);
  return () => cancel();
}
