// SPDX-License-Identifier: Apache-2.0

import type { PutRequest, RequestOp } from "../../api/gen/etcdserverpb.ts";
import { revisionDataBytes, type Space } from "../../base/space.ts";
import { WireError, WireReader } from "../../base/wire-reader.ts";
import type { PrefixQuota, PrefixUsage } from "./prefix-usage.ts";
import { bytesOf, isExempt, type QuotaRules } from "./rules.ts";

const PROTOBUF = Buffer.from("k8s\0");
const ENCRYPTED = Buffer.from("k8s:enc:");
const JSON_FIELD = Buffer.from('"deletionTimestamp":"');
/** The tags of `Unknown.raw`, of an object's `metadata`, and of its `deletionTimestamp`. */
const TIMESTAMP_PATH = [0x12, 0x0a, 0x4a];

/** The share of its limit by which deletions may exceed a prefix: each writes its object once more. */
const DELETION_MARGIN = 0.1;
/** The part of the reserve that deletions leave to the exempt prefixes. */
const EXEMPT_SHARE = 0.5;

/** What a member knows when it decides about a write. */
export interface Admission {
  readonly rules: QuotaRules;
  /** Including the writes that this member has proposed. The limit is infinite without a quota. */
  readonly space: Space;
  /** Undefined until it has been counted. */
  readonly usage: PrefixUsage | undefined;
  /** The size of a key's current value; undefined if the key does not exist. */
  valueBytes(key: Uint8Array): number | undefined;
}

export type Excess =
  | { readonly kind: "reserve" }
  | {
      readonly kind: "prefix";
      readonly quota: PrefixQuota;
      readonly limitBytes: number;
      readonly addedBytes: number;
      /** Whether the prefix is so far over its limit that it rejects the updates which delete Kubernetes objects. */
      readonly blocksDeletions: boolean;
    };

/** The first limit that any branch of these operations would exceed. */
export function excessOf(
  operations: readonly Pick<RequestOp, "requestPut" | "requestTxn">[],
  admission: Admission,
  added: Added = { total: 0, byPrefix: new Map() },
): Excess | undefined {
  for (const { requestPut, requestTxn } of operations) {
    const excess = requestPut && putExcess(requestPut, admission, added);
    if (excess !== undefined) return excess;
    if (requestTxn === undefined) continue;
    const other = { total: added.total, byPrefix: new Map(added.byPrefix) };
    const nested =
      excessOf(requestTxn.success, admission, added) ??
      excessOf(requestTxn.failure, admission, other);
    if (nested !== undefined) return nested;
    // Only one branch runs, so the larger one counts.
    added.total = Math.max(added.total, other.total);
    for (const [name, bytes] of other.byPrefix)
      added.byPrefix.set(name, Math.max(bytes, added.byPrefix.get(name) ?? 0));
  }
  return undefined;
}

/** The bytes of the earlier puts of a request. */
interface Added {
  total: number;
  readonly byPrefix: Map<string, number>;
}

function putExcess(put: PutRequest, admission: Admission, added: Added): Excess | undefined {
  const { rules, space, usage } = admission;
  const { key, value, ignoreValue } = put;
  const bytes = revisionDataBytes(
    key.length + (ignoreValue ? (admission.valueBytes(key) ?? 0) : value.length),
  );
  const isDeletion = (): boolean => mayBeDeletion(value) && admission.valueBytes(key) !== undefined;

  const quota = usage?.quotaOf(key);
  let isOverLimit = false;
  if (quota !== undefined) {
    const addedBytes = (added.byPrefix.get(quota.name) ?? 0) + bytes;
    added.byPrefix.set(quota.name, addedBytes);
    const limitBytes = bytesOf(quota.limit, space.limitBytes);
    const usedBytes = quota.usedBytes + addedBytes;
    isOverLimit = usedBytes > limitBytes;
    const blocksDeletions = usedBytes > (1 + DELETION_MARGIN) * limitBytes;
    if (isOverLimit && (blocksDeletions || !isDeletion()))
      return { kind: "prefix", quota, limitBytes, addedBytes, blocksDeletions };
  }

  added.total += bytes;
  if (rules.reserve === undefined || !Number.isFinite(space.limitBytes)) return undefined;
  const reserveBytes = bytesOf(rules.reserve, space.limitBytes);
  const freeBytes = space.limitBytes - space.usedBytes - added.total;
  if (freeBytes >= reserveBytes || isExempt(rules, key)) return undefined;
  // A flood of encrypted updates looks like deletions, and must not take their room from other prefixes.
  const hasRoom = !isOverLimit && freeBytes >= EXEMPT_SHARE * reserveBytes;
  return hasRoom && isDeletion() ? undefined : { kind: "reserve" };
}

// Kubernetes deletes a pod, or an object with finalizers, by first writing it again with a
// `deletionTimestamp`. If a quota rejected that put, the objects that fill it could not be deleted.

/** True if the value is an object that is being deleted, or is encrypted so that it might be. */
export function mayBeDeletion(bytes: Uint8Array): boolean {
  const value = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const startsWith = (prefix: Buffer): boolean => prefix.equals(value.subarray(0, prefix.length));
  if (startsWith(ENCRYPTED)) return true;
  if (!startsWith(PROTOBUF)) return value.includes(JSON_FIELD);
  try {
    return hasField(new WireReader(value, PROTOBUF.length), TIMESTAMP_PATH);
  } catch (error) {
    if (error instanceof WireError) return false;
    throw error;
  }
}

function hasField(reader: WireReader, [wanted, ...rest]: readonly number[]): boolean {
  while (reader.position < reader.end) {
    const tag = reader.tag();
    if (tag === wanted) return rest.length === 0 || hasField(reader.nested(), rest);
    reader.skip(tag);
  }
  return false;
}
