// SPDX-License-Identifier: Apache-2.0

import type { RangeRequest, RequestOp, TxnRequest } from "../../api/gen/etcdserverpb.ts";
import { invariant } from "../../base/invariant.ts";
import { runSteps, type Steps } from "../../base/steps.ts";
import type { Lessor } from "../lease/index.ts";
import {
  KEYS_PER_STEP,
  type MvccStore,
  type RangeStore,
  type ReadSnapshot,
  type WriteTxn,
} from "../mvcc/index.ts";
import { type ApplyContext, heldBytesOf } from "./apply-context.ts";
import { keyCompareHolds, rangeCompareHolds } from "./compare.ts";
import { executeRange, limited, type RangeSource } from "./range.ts";
import {
  type ApplyError,
  type ErrorResult,
  failed,
  type OperationResult,
  type RangeResult,
  type TxnResult,
} from "./result.ts";
import { SlicedRange } from "./sliced-range.ts";
import { operationsIn } from "./txn-contents.ts";
import { checkPut, executeDeleteRange, executePut } from "./write.ts";

/** The branches that a transaction takes, decided on the state before the whole request. */
interface TxnPlan {
  /** The outermost and the nested transactions whose compares hold. */
  readonly succeeded: ReadonlySet<TxnRequest>;
  /** The operations of the taken branches at any depth, in their order. */
  readonly operations: readonly RequestOp[];
}

function branchOf(txn: TxnRequest, succeeded: TxnPlan["succeeded"]): readonly RequestOp[] {
  return succeeded.has(txn) ? txn.success : txn.failure;
}

/** The state that compares see. Without `keys`, single keys are read like ranges. */
interface Compared {
  readonly ranges: RangeStore;
  readonly keys?: RangeSource;
  readonly keysPerStep: number;
}

function* plan(state: Compared, request: TxnRequest): Steps<TxnPlan | "compacted"> {
  const succeeded = new Set<TxnRequest>();
  const reached = [request];
  for (const txn of reached) {
    if (txn !== request) yield;
    const holds = yield* comparesHold(state, txn);
    if (holds === "compacted") return holds;
    if (holds) succeeded.add(txn);
    for (const { requestTxn } of branchOf(txn, succeeded)) if (requestTxn) reached.push(requestTxn);
  }
  return { succeeded, operations: operationsIn(request, (txn) => branchOf(txn, succeeded)) };
}

function* comparesHold(state: Compared, txn: TxnRequest): Steps<boolean | "compacted"> {
  const { ranges, keys, keysPerStep } = state;
  let isFirst = true;
  for (const compare of txn.compare) {
    if (!isFirst) yield;
    isFirst = false;
    const holds =
      keys !== undefined && compare.rangeEnd.length === 0
        ? keyCompareHolds(keys, compare)
        : yield* rangeCompareHolds(ranges, compare, keysPerStep);
    if (holds !== true) return holds;
  }
  return true;
}

/** The operations that the transaction would run on the current state, nested ones included. */
export function* takenOperations(store: RangeStore, txn: TxnRequest): Steps<RequestOp[]> {
  const { operations } = yield* currentPlan(store, txn);
  return operations.filter(({ requestTxn }) => requestTxn === undefined);
}

/** The error that the transaction would get on the current state. */
export function* txnRejection(
  store: MvccStore,
  leases: Lessor,
  txn: TxnRequest,
): Steps<ApplyError | undefined> {
  return check(store, yield* currentPlan(store, txn), { store, leases });
}

function* currentPlan(store: RangeStore, txn: TxnRequest): Steps<TxnPlan> {
  const taken = yield* plan({ ranges: store, keysPerStep: KEYS_PER_STEP }, txn);
  // A snapshot from the leader has replaced the revision.
  return taken === "compacted" ? yield* currentPlan(store, txn) : taken;
}

/** Checks all operations of the taken branches, so that execution cannot fail. */
function check(
  store: RangeStore,
  taken: TxnPlan,
  writes?: { readonly store: RangeSource; readonly leases: Lessor },
): ApplyError | undefined {
  for (const operation of taken.operations) {
    let error: ApplyError | undefined;
    if (operation.requestRange !== undefined) {
      error = checkReadRevision(store, operation.requestRange.revision);
    } else if (operation.requestPut !== undefined) {
      invariant(writes !== undefined, "a write in a transaction of reads");
      error = checkPut(writes.store, writes.leases, operation.requestPut);
    }
    if (error !== undefined) return error;
  }
  return undefined;
}

/**
 * Ranges inside a transaction are checked more strictly than others: a negative revision is
 * compared with the compact revision (-1 if nothing was ever compacted).
 */
function checkReadRevision(store: RangeStore, revision: number): ApplyError | undefined {
  if (revision === 0) return undefined;
  if (revision > store.currentRevision) return "futureRevision";
  return revision < store.compactRevision ? "compacted" : undefined;
}

/** Runs the taken branches against one write transaction. */
function* run(txn: WriteTxn, taken: TxnPlan, context: ApplyContext): Steps<OperationResult[]> {
  const outermost: OperationResult[] = [];
  // For each pending operation of a nested transaction, the list that gets its result.
  const lists: OperationResult[][] = [];
  for (const { requestPut, requestDeleteRange, requestRange, requestTxn } of taken.operations) {
    const responses = lists.pop() ?? outermost;
    if (responses.length > 0) yield;
    if (requestTxn !== undefined) {
      const inner: OperationResult[] = [];
      for (const _ of branchOf(requestTxn, taken.succeeded)) lists.push(inner);
      const succeeded = taken.succeeded.has(requestTxn);
      // Only the outermost header carries a revision; that of a nested one stays zero.
      responses.push({ kind: "txn", revision: 0, succeeded, responses: inner });
    } else if (requestPut !== undefined) responses.push(executePut(txn, requestPut, context));
    else if (requestDeleteRange !== undefined) {
      responses.push(yield* executeDeleteRange(txn, requestDeleteRange, context));
    } else {
      invariant(requestRange !== undefined, "an operation without a request");
      responses.push(yield* rangeInTxn(txn, requestRange, context));
    }
  }
  return outermost;
}

/** A range changes nothing and was checked, so it is skipped unless its pairs are wanted. */
function* rangeInTxn(
  txn: WriteTxn,
  request: RangeRequest,
  context: ApplyContext,
): Steps<RangeResult> {
  if (context.wantsPairs && request.rangeEnd.length === 0) {
    const result = rangeOf(txn, request, txn.revision);
    for (const kv of result.kvs) context.hold(heldBytesOf(kv));
    return result;
  }
  const skipped = limited(request, { count: 0, revision: txn.revision }, [], 0);
  if (!context.wantsPairs) return skipped;
  const range = new SlicedRange(txn.ranges(), request);
  try {
    for (; ; yield) {
      range.step(context.keysPerStep);
      context.hold(range.takeHeldBytes());
      if (!context.wantsPairs) return skipped;
      const { result } = range;
      if (result === undefined) continue;
      invariant(result.kind === "range", "a checked range was refused");
      return result;
    }
  } finally {
    range.close();
  }
}

function rangeOf(source: RangeSource, request: RangeRequest, revision: number): RangeResult {
  const result = executeRange(source, request);
  invariant(result.kind === "range", "a checked range was refused");
  return { ...result, revision };
}

/** Executes a transaction; on an error nothing is written. `end` closes the write transaction. */
export function* executeTxn(
  store: MvccStore,
  leases: Lessor,
  request: TxnRequest,
  context: ApplyContext,
  end: (txn: WriteTxn) => void,
): Steps<TxnResult | ErrorResult> {
  const { keysPerStep } = context;
  const taken = yield* plan({ ranges: store, keys: store, keysPerStep }, request);
  invariant(taken !== "compacted", "the current revision can be read");
  const error = check(store, taken, { store, leases });
  if (error !== undefined) return failed(error);
  const txn = store.write();
  const responses = yield* run(txn, taken, context);
  const { revision } = txn;
  end(txn);
  return { kind: "txn", revision, succeeded: taken.succeeded.has(request), responses };
}

/** Executes a read-only transaction on the current store, without interruption. */
export function executeReadTxn(store: MvccStore, request: TxnRequest): TxnResult | ErrorResult {
  const taken = runSteps(plan({ ranges: store, keys: store, keysPerStep: KEYS_PER_STEP }, request));
  invariant(taken !== "compacted", "the current revision can be read");
  const error = check(store, taken);
  if (error !== undefined) return failed(error);
  return read(store, request, taken, store.currentRevision);
}

function read(store: MvccStore, txn: TxnRequest, taken: TxnPlan, revision: number): TxnResult {
  const responses = branchOf(txn, taken.succeeded).map(({ requestRange, requestTxn }) => {
    if (requestTxn !== undefined) return read(store, requestTxn, taken, 0);
    invariant(requestRange !== undefined, "a write in a transaction of reads");
    return rangeOf(store, requestRange, store.currentRevision);
  });
  return { kind: "txn", revision, succeeded: taken.succeeded.has(txn), responses };
}

/** A read-only transaction: the ranges of the taken branches, and the shape of the answer. */
export interface ReadTxnPlan {
  readonly succeeded: boolean;
  readonly operations: readonly (RangeRequest | ReadTxnPlan)[];
}

/**
 * Evaluates the compares of a read-only transaction without reading its ranges. Each range can then
 * be read separately: all of them are for the snapshot's revision or for an explicit one.
 */
export function* planReadTxn(
  snapshot: ReadSnapshot,
  request: TxnRequest,
): Steps<ReadTxnPlan | ErrorResult> {
  const taken = yield* plan({ ranges: snapshot, keysPerStep: KEYS_PER_STEP }, request);
  if (taken === "compacted") return failed(taken);
  const error = check(snapshot, taken);
  return error === undefined ? readPlan(request, taken, snapshot.currentRevision) : failed(error);
}

function readPlan(txn: TxnRequest, taken: TxnPlan, current: number): ReadTxnPlan {
  const operations = branchOf(txn, taken.succeeded).map((operation): RangeRequest | ReadTxnPlan => {
    if (operation.requestTxn !== undefined) return readPlan(operation.requestTxn, taken, current);
    const range = operation.requestRange;
    invariant(range !== undefined, "a write in a transaction of reads");
    return { ...range, revision: range.revision > 0 ? range.revision : current };
  });
  return { succeeded: taken.succeeded.has(txn), operations };
}

/** Whether any compare or branch, at any depth, reads more than single keys. */
export function readsManyKeys(request: TxnRequest): boolean {
  if (request.compare.some(({ rangeEnd }) => rangeEnd.length > 0)) return true;
  return [...request.success, ...request.failure].some(
    ({ requestRange, requestTxn }) =>
      (requestRange !== undefined && requestRange.rangeEnd.length > 0) ||
      (requestTxn !== undefined && readsManyKeys(requestTxn)),
  );
}

/** Whether no branch, at any depth, writes. */
export function isReadOnly(request: TxnRequest): boolean {
  return [...request.success, ...request.failure].every(
    (operation) =>
      operation.requestRange !== undefined ||
      (operation.requestTxn !== undefined && isReadOnly(operation.requestTxn)),
  );
}

/** Whether every range, at any depth, allows an answer from local state. */
export function isSerializable(request: TxnRequest): boolean {
  return [...request.success, ...request.failure].every(
    (operation) =>
      operation.requestRange?.serializable === true ||
      (operation.requestTxn !== undefined && isSerializable(operation.requestTxn)),
  );
}
