// SPDX-License-Identifier: Apache-2.0

import {
  KVService,
  LeaseService,
  Compare_CompareTarget as Target,
} from "../../api/gen/etcdserverpb.ts";
import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { rpcErrors } from "../../api/rpc-errors.ts";
import { binaryString } from "../../base/binary-string.ts";
import { equalBytes } from "../../base/bytes.ts";
import { OperatingError } from "../../base/operating-error.ts";
import { type CallOptions, type Client, RpcError, WATCH_BACKLOG_MAX } from "../../client/index.ts";
import type { ClusterHistory } from "../history/cluster-history.ts";

type Caller = Pick<Client, "call">;

/** A slash, a sign and 16 digits. */
const LOCK_SUFFIX_BYTES = 18;

/** The cluster has no change of a key. */
export class NotInHistory extends OperatingError {}

/** What a key had before its last change, or at a revision; undefined if it did not exist. */
export async function lastVersionBefore(
  history: ClusterHistory,
  now: { readonly kv: KeyValue | undefined; readonly current: number },
  key: Uint8Array,
  revision: number,
): Promise<KeyValue | undefined> {
  const at = revision || (now.kv?.modRevision ?? (await deletedAt(history, key, now.current))) - 1;
  return (await history.read(key, at)).kv;
}

/** The revision of the last deletion of a key that does not exist. A recent one needs no snapshot. */
async function deletedAt(history: ClusterHistory, key: Uint8Array, current: number) {
  const oldest = await history.oldest(key);
  for (const start of new Set([Math.max(oldest, current - WATCH_BACKLOG_MAX / 2), oldest])) {
    let last = 0;
    for await (const events of history.changes({ key }, start))
      last = events.at(-1)?.kv.modRevision ?? last;
    if (last > 0) return last;
  }
  const text = `the key does not exist, and has not existed since revision ${oldest}, the oldest available`;
  throw new NotInHistory(text);
}

/** Whether a key cannot be attached to this lease any more; false for no lease. */
export async function hasExpired(
  caller: Caller,
  ID: bigint,
  options: CallOptions,
): Promise<boolean> {
  if (ID === 0n) return false;
  const repeatable = { ...options, repeatable: true };
  return (await caller.call(LeaseService.leaseTimeToLive, { ID }, repeatable)).TTL < 0;
}

/**
 * Whether a key is named like those of etcd's locks and elections: NAME/ID, with the ID of its own
 * lease in hexadecimal. One that is created again has no holder, and blocks the others until the
 * lease ends. A release after the key was deleted leaves no trace, so history cannot tell.
 */
export function isLockKey(key: Uint8Array, lease: bigint): boolean {
  if (lease === 0n) return false;
  const name = /\/0*(-?[0-9a-f]+)$/.exec(binaryString(key.subarray(-LOCK_SUFFIX_BYTES)))?.[1];
  return name === lease.toString(16) || name === BigInt.asUintN(64, lease).toString(16);
}

export function isLeaseNotFound(error: unknown): boolean {
  return error instanceof RpcError && error.details === rpcErrors.leaseNotFound.message;
}

/**
 * Gives a key an earlier value together with the lease that it had then, or deletes it. Writes
 * nothing if the key is no longer as `now` says, or if that lease has expired. A key that already is
 * as wanted counts as done, so the request may be sent again after the loss of a member.
 */
export async function restoreKey(
  caller: Caller,
  key: Uint8Array,
  now: Pick<KeyValue, "modRevision"> | undefined,
  earlier: Pick<KeyValue, "value" | "lease"> | undefined,
  options: CallOptions,
  onWritten?: (revision: number) => void,
): Promise<"done" | "changed" | "leaseExpired"> {
  const compare = [{ key, target: Target.MOD, modRevision: now?.modRevision ?? 0 }];
  const success = [
    earlier === undefined
      ? { requestDeleteRange: { key } }
      : { requestPut: { key, value: earlier.value, lease: earlier.lease } },
  ];
  try {
    const request = { compare, success, failure: [{ requestRange: { key } }] };
    const response = await caller.call(KVService.txn, request, { ...options, repeatable: true });
    if (response.succeeded) {
      onWritten?.(response.header?.revision ?? 0);
      return "done";
    }
    const found = response.responses[0]?.responseRange?.kvs[0];
    if (found === undefined) return earlier === undefined ? "done" : "changed";
    if (found.lease !== earlier?.lease || !equalBytes(found.value, earlier.value)) return "changed";
    onWritten?.(found.modRevision);
    return "done";
  } catch (error) {
    if (isLeaseNotFound(error)) return "leaseExpired";
    throw error;
  }
}
