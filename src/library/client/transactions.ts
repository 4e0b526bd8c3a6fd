// SPDX-License-Identifier: Apache-2.0

import {
  type Compare,
  Compare_CompareResult as CompareResult,
  Compare_CompareTarget as CompareTarget,
  type RequestOp,
  type ResponseOp,
} from "../../api/gen/etcdserverpb.ts";
import type { Init } from "../../api/message-codec.ts";
import { aBoolean, aCount, anything, checkObject } from "./arguments.ts";
import { type Lease, leaseIdOf } from "./leases.ts";
import { checkDeleted, keyRange, type Range } from "./ranges.ts";
import { Entry, type Key, keyBytes, type Value, valueBytes } from "./values.ts";

/** A comparison on one key. All of its properties must hold. */
export interface Condition {
  /** The key to compare. */
  readonly key: Key;
  /** The value equals this. False for a missing key. */
  readonly is?: Value;
  /** The value differs from this. Also false for a missing key, as in etcd. */
  readonly isNot?: Value;
  /** Whether the key exists. */
  readonly exists?: boolean;
  /** The key's last modification has this revision; 0 for a missing key. */
  readonly revision?: number;
}

/** One operation of a transaction. */
export type Step =
  | { readonly get: Key }
  | { readonly getAll: Range }
  | { readonly put: Key; readonly value: Value; readonly lease?: Lease | bigint | undefined }
  | { readonly delete: Key }
  | { readonly deleteAll: Range };

/** The result of an operation: that of the method with the same name, or undefined for `put`. */
export type Result<S> = S extends { readonly get: Key }
  ? Entry | undefined
  : S extends { readonly getAll: Range }
    ? Entry[]
    : S extends { readonly delete: Key }
      ? boolean
      : S extends { readonly deleteAll: Range }
        ? number
        : undefined;

export type Results<Steps extends readonly Step[]> = {
  -readonly [At in keyof Steps]: Result<Steps[At]>;
};

/** An atomic if-then-else over the store. */
export interface Transaction<Do extends readonly Step[], Otherwise extends readonly Step[]> {
  /** The conditions, all of which must hold. */
  readonly when?: readonly Condition[] | undefined;
  /** The operations if they hold. */
  readonly do?: Do | undefined;
  /** The operations if they do not. */
  readonly otherwise?: Otherwise | undefined;
}

/** Whether the conditions held, and the results of the operations that ran. */
export type Outcome<Do extends readonly Step[], Otherwise extends readonly Step[]> =
  | { readonly succeeded: true; readonly revision: number; readonly results: Results<Do> }
  | { readonly succeeded: false; readonly revision: number; readonly results: Results<Otherwise> };

const CONDITION = {
  key: anything,
  is: anything,
  isNot: anything,
  exists: aBoolean,
  revision: aCount,
};

/** @throws {TypeError} for a condition that says nothing: it would always hold */
export function comparesOf(condition: Condition, namespace: Uint8Array): Init<Compare>[] {
  const { is, isNot, exists, revision } = checkObject("a condition", condition, CONDITION);
  const key = Buffer.concat([namespace, keyBytes(condition.key)]);
  const { EQUAL, NOT_EQUAL } = CompareResult;
  const { CREATE, MOD, VALUE: target } = CompareTarget;
  const existence = { key, result: exists ? NOT_EQUAL : EQUAL, target: CREATE, createRevision: 0 };
  const compares = [
    ...(is === undefined ? [] : [{ key, target, value: valueBytes(is) }]),
    ...(isNot === undefined ? [] : [{ key, result: NOT_EQUAL, target, value: valueBytes(isNot) }]),
    ...(exists === undefined ? [] : [existence]),
    ...(revision === undefined ? [] : [{ key, target: MOD, modRevision: revision }]),
  ];
  if (compares.length > 0) return compares;
  throw new TypeError("a condition has `is`, `isNot`, `exists` or `revision`, with a value");
}

const VERBS = ["get", "getAll", "put", "delete", "deleteAll"];
const PUT = { put: anything, value: anything, lease: anything };
const STEP = { ...Object.fromEntries(VERBS.map((verb) => [verb, anything])), ...PUT };

/** @throws {TypeError} for a step that does not say one thing */
export function requestOf(step: Step, namespace: Uint8Array): Init<RequestOp> {
  const at = (key: Key): Uint8Array => Buffer.concat([namespace, keyBytes(key)]);
  checkObject("a step", step, STEP);
  const [verb, ...others] = VERBS.filter((name) => name in step);
  if (verb === undefined || others.length > 0) {
    throw new TypeError(`a step has one of ${VERBS.join(", ")}`);
  }
  if (verb !== "put") checkObject("a step", step, { [verb]: anything });
  if ("get" in step) return { requestRange: { key: at(step.get) } };
  if ("getAll" in step) return { requestRange: keyRange(step.getAll, namespace) };
  if ("delete" in step) return { requestDeleteRange: { key: at(step.delete) } };
  if ("deleteAll" in step) {
    checkDeleted(step.deleteAll);
    return { requestDeleteRange: keyRange(step.deleteAll, namespace) };
  }
  const { put, value, lease } = step;
  return { requestPut: { key: at(put), value: valueBytes(value), lease: leaseIdOf(lease) } };
}

export function resultOf(step: Step, response: ResponseOp | undefined, hidden: number) {
  const entries = response?.responseRange?.kvs.map((pair) => new Entry(pair, hidden)) ?? [];
  const deleted = response?.responseDeleteRange?.deleted ?? 0;
  if ("get" in step) return entries[0];
  if ("getAll" in step) return entries;
  if ("delete" in step) return deleted > 0;
  return "deleteAll" in step ? deleted : undefined;
}
