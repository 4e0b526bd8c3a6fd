// SPDX-License-Identifier: Apache-2.0
/**
 * Apply: executes committed requests. The only place where the key space, leases, alarms, users and
 * membership meet.
 *
 * A normal entry carries one request (`request.ts` reads and writes its bytes). The applier
 * executes it against the MVCC store and returns data: pairs as stored bytes, counts and revisions,
 * or an error code. It never fails half way: a request is checked completely against the state
 * before it, so a rejected request changes only the consistent index.
 *
 * Invariants: apply is a pure function of state and entry, so that all members reach the same hash;
 * one request that changes keys takes exactly one new revision, one that changes none takes no
 * revision; compares of a transaction, nested ones too, see the state before the whole request,
 * while its reads see its earlier writes.
 *
 * Long requests run in steps, and pairs are read only for a response that a client waits for
 * (ADR 29). Neither changes the state or the errors.
 *
 * Not here: deciding which entries are new (`core/replica`), validating requests before they are
 * proposed, and the texts of errors (`server/grpc`).
 */

// `core/replica` translates conf changes and accesses the membership only through here.
export { type Caller, NOBODY } from "../auth/index.ts";
export {
  decodeChangeContext,
  encodeChangeContext,
  type MemberChange,
} from "../membership/index.ts";
export type { StoredEvent } from "../mvcc/index.ts";
export { Applier, type InProgress, type Progress } from "./applier.ts";
export { heldBytesOf } from "./apply-context.ts";
export type { AuthChange, AuthChanged, AuthChangeFacts } from "./auth.ts";
export { addsLongName } from "./auth.ts";
export { leastVersion } from "./least-version.ts";
export { entryAddsLongName } from "./long-name-entry.ts";
export { Permissions } from "./permission.ts";
export { executeRange, isWhole as isWholeRange, projectionOf as keyProjection } from "./range.ts";
export { Rejections } from "./rejections.ts";
export {
  canonicalRequest,
  decodeRequest,
  peekRequest,
  type Request,
  type RequestKind,
  readRequest,
  writeRequest,
} from "./request.ts";
export type {
  ApplyError,
  ApplyResult,
  AuthenticatedResult,
  DeleteRangeResult,
  ErrorResult,
  KvProjection,
  MembersRefusedResult,
  MembersResult,
  OperationResult,
  PutResult,
  RangeResult,
  TxnResult,
} from "./result.ts";
export { SlicedRange } from "./sliced-range.ts";
export { type SpaceQuota, spaceCost, writtenCost } from "./space.ts";
export {
  executeReadTxn,
  isReadOnly,
  isSerializable,
  planReadTxn,
  type ReadTxnPlan,
  readsManyKeys,
  takenOperations,
} from "./txn.ts";
export { mayOutgrowItsSize, operationsIn, putsOf } from "./txn-contents.ts";
