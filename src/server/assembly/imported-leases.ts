// SPDX-License-Identifier: Apache-2.0
//
// A takeover is refused if the end of a lease would need more memory than one entry may take. An expiry
// cannot be rejected, so it would kill the member, and again at each start.

import { siBytes } from "../../base/si-bytes.ts";
import type { Backend } from "../../core/backend/index.ts";
import type { BoltReader } from "../../core/bolt/index.ts";
import { FingerprintTable, KeyRows } from "../../core/etcd-db/index.ts";
import { Lessor } from "../../core/lease/index.ts";
import { KvView, MvccStore } from "../../core/mvcc/index.ts";
import { DataDirError } from "../bootstrap/index.ts";
import { bytesForLeased } from "../grpc/index.ts";

interface LeaseSize {
  keys: number;
  keyBytes: number;
}

/** Throws if the imported store has a lease whose end would need more than `bytesMax`. */
export function rejectLargeLeases(backend: Backend, bytesMax: number): void {
  const store = new MvccStore(backend);
  if (bytesForLeased(store.keyCount, store.keyBytesMax) <= bytesMax) return;
  for (const id of new Lessor(backend).ids()) {
    const problem = problemOf(id, store.sizeOfLease(id), bytesMax);
    if (problem !== undefined) throw new DataDirError(problem);
  }
}

/** The error that `rejectLargeLeases` would throw after an import of this database of etcd. */
export function largeLeaseProblem(database: BoltReader, bytesMax: number): string | undefined {
  const rows = new KeyRows(database);
  const seen = new FingerprintTable();
  const sizes = new Map<bigint, LeaseSize>();
  // Only the latest row of a key counts. That of a deleted key has no lease.
  for (let found = rows.last(); found; found = rows.previous()) {
    const { key, lease } = new KvView(rows.bytes, rows.valueStart, rows.end);
    if (seen.set(key, 0, key.length, 1) !== 0 || lease === 0n) continue;
    const size = sizes.getOrInsertComputed(lease, () => ({ keys: 0, keyBytes: 0 }));
    size.keys++;
    size.keyBytes += key.length;
  }
  return Array.from(sizes, ([id, size]) => problemOf(id, size, bytesMax)).find(Boolean);
}

function problemOf(
  id: bigint,
  { keys, keyBytes }: LeaseSize,
  bytesMax: number,
): string | undefined {
  const bytes = Math.round(bytesForLeased(keys, keyBytes));
  if (bytes <= bytesMax) return undefined;
  return (
    `the end of lease ${BigInt.asUintN(64, id).toString(16)} with ${keys} keys would need ${siBytes(bytes)} of memory, and ${siBytes(bytesMax)} are allowed: ` +
    "raise --memory-limit and the container's limit, or delete the lease's keys while etcd runs"
  );
}
