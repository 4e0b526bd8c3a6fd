// SPDX-License-Identifier: Apache-2.0
//
// Which callers and calls can be redirected: those that etcd's Go client repeats, from 3.4 on.

import {
  AuthService,
  ClusterService,
  KVService,
  LeaseService,
  MemberListRequest,
  RangeRequest,
  TxnRequest,
} from "../../../api/gen/etcdserverpb.ts";
import { ElectionService } from "../../../api/gen/v3electionpb.ts";
import { LockService } from "../../../api/gen/v3lockpb.ts";
import { isReadOnly, isSerializable } from "../../../core/apply/index.ts";
import type { CallIdentity } from "../auth/access.ts";

/**
 * - `local`: served from this member's own state.
 * - `read`: can still be redirected while it waits for its read index.
 * - `write`: can be redirected only before its handler has run.
 */
export type CallKind = "local" | "read" | "write";

const WRITES = [
  AuthService.authenticate,
  KVService.put,
  KVService.deleteRange,
  KVService.compact,
  LeaseService.leaseGrant,
  LeaseService.leaseRevoke,
  LeaseService.leaseTimeToLive,
  LockService.lock,
  LockService.unlock,
  ElectionService.campaign,
  ElectionService.leader,
  ElectionService.proclaim,
  ElectionService.resign,
];

const KINDS = new Map<string, (request: Uint8Array) => CallKind>([
  [KVService.range.path, (bytes) => (RangeRequest.decode(bytes).serializable ? "local" : "read")],
  [KVService.txn.path, (bytes) => kindOfTxn(TxnRequest.decode(bytes))],
  [
    ClusterService.memberList.path,
    (bytes) => (MemberListRequest.decode(bytes).linearizable ? "read" : "local"),
  ],
  ...WRITES.map(({ path }) => [path, (): CallKind => "write"] as const),
]);

function kindOfTxn(txn: TxnRequest): CallKind {
  if (!isReadOnly(txn)) return "write";
  return isSerializable(txn) ? "local" : "read";
}

export function kindOf(path: string, request: Uint8Array): CallKind {
  try {
    return KINDS.get(path)?.(request) ?? "local";
  } catch {
    // The handler reports a request that does not decode.
    return "local";
  }
}

/** The interceptor that repeats calls also sets the version. Our proxy passes that on, with its own user agent. */
export function isGoClient({ metadata }: CallIdentity): boolean {
  const isGo = metadata.get("user-agent")?.includes("grpc-go/") === true;
  return isGo && metadata.get("client-api-version") !== undefined;
}
