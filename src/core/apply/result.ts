// SPDX-License-Identifier: Apache-2.0

import type { Permission } from "../../api/gen/authpb.ts";
import type { Alarm } from "../alarm/index.ts";
import type { AuthRefusal } from "../auth/index.ts";
import type { LeaseRefusal } from "../lease/index.ts";
import type { Member, MembershipRefusal } from "../membership/index.ts";
import type { KvView, LeaseList } from "../mvcc/index.ts";

/** Why a request changed nothing. `server/grpc/error-status` gives each its code and text. */
export type ApplyError =
  | "keyNotFound"
  | "compacted"
  | "futureRevision"
  | "noSpace"
  | "corrupt"
  | AuthRefusal
  | LeaseRefusal;

/**
 * The part of a pair in an answer: all of it; all but the value; or, for keys-only reads that need
 * only the index, neither value nor lease.
 */
export type KvProjection = "full" | "withoutValue" | "indexOnly";

export interface RangeResult {
  readonly kind: "range";
  /** Empty if the pairs went to a sink. */
  readonly kvs: readonly KvView[];
  /** Number of pairs in the answer. */
  readonly pairs: number;
  readonly projection: KvProjection;
  readonly more: boolean;
  readonly count: number;
  readonly revision: number;
}

export interface PutResult {
  readonly kind: "put";
  readonly revision: number;
  readonly previous: KvView | undefined;
}

export interface DeleteRangeResult {
  readonly kind: "deleteRange";
  readonly revision: number;
  readonly deleted: number;
  readonly previous: readonly KvView[];
}

export interface TxnResult {
  readonly kind: "txn";
  readonly revision: number;
  readonly succeeded: boolean;
  readonly responses: readonly OperationResult[];
}

/** The answer of one operation in a transaction. */
export type OperationResult = RangeResult | PutResult | DeleteRangeResult | TxnResult;

export interface CompactionResult {
  readonly kind: "compaction";
  readonly revision: number;
}

export interface LeaseGrantResult {
  readonly kind: "leaseGrant";
  readonly id: bigint;
  /** As granted, in seconds. */
  readonly ttl: number;
  /** The store's revision when it was granted. */
  readonly storeRevision: number;
}

export interface LeaseRevokeResult {
  readonly kind: "leaseRevoke";
  /** The store's revision, with the deletes of the lease's keys. */
  readonly storeRevision: number;
  /** The keys that were deleted; absent if there were none. */
  readonly keys?: LeaseList;
}

export interface AlarmResult {
  readonly kind: "alarm";
  /** The alarms that were listed, raised or disarmed. */
  readonly alarms: readonly Alarm[];
}

/** Answers about users and roles. Changes of them return a `DoneResult`. */
export type AuthResult =
  | { readonly kind: "authStatus"; readonly isEnabled: boolean; readonly authRevision: number }
  /** A user's roles, all users, or all roles. */
  | { readonly kind: "names"; readonly names: readonly string[] }
  /** The permissions of one role. */
  | { readonly kind: "permissions"; readonly permissions: readonly Permission[] }
  | AuthenticatedResult;

/** A user got a simple token; members with other kinds of tokens make their own from this. */
export interface AuthenticatedResult {
  readonly kind: "authenticated";
  readonly username: string;
  readonly token: string;
  readonly authRevision: number;
}

/** The answer of requests without a result, such as a cluster version. */
export interface DoneResult {
  readonly kind: "done";
}

/** The request was applied, but the pairs for its response exceed this member's limit. */
export interface ResponseTooLargeResult {
  readonly kind: "responseTooLarge";
  readonly storeRevision: number;
  readonly bytesMax: number;
}

export interface ErrorResult {
  readonly kind: "error";
  readonly error: ApplyError;
}

/** A change of the members was made. */
export interface MembersResult {
  readonly kind: "members";
  /** The members after the change, ascending by ID. */
  readonly members: readonly Member[];
}

/** The change did not fit the members and did nothing. */
export interface MembersRefusedResult {
  readonly kind: "membersRefused";
  readonly refusal: MembershipRefusal;
}

export type ApplyResult =
  | OperationResult
  | CompactionResult
  | LeaseGrantResult
  | LeaseRevokeResult
  | AlarmResult
  | AuthResult
  | DoneResult
  | ResponseTooLargeResult
  | ErrorResult
  | MembersResult
  | MembersRefusedResult;

export function failed(error: ApplyError): ErrorResult {
  return { kind: "error", error };
}
