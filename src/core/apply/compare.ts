// SPDX-License-Identifier: Apache-2.0

import {
  type Compare,
  Compare_CompareResult as CompareResult,
  Compare_CompareTarget as CompareTarget,
} from "../../api/gen/etcdserverpb.ts";
import { compareBytes, EMPTY_BYTES } from "../../base/bytes.ts";
import type { Steps } from "../../base/steps.ts";
import { KvView, type RangeStore } from "../mvcc/index.ts";
import type { RangeSource } from "./range.ts";

/** Compared bytes per step; one value may exceed it. */
const BYTES_PER_STEP = 1024 * 1024;

/** Whether the compare's key satisfies it; a missing key compares as all zero. */
export function keyCompareHolds(source: RangeSource, compare: Compare): boolean {
  const selected = source.range(compare.key, EMPTY_BYTES, { revision: 0, limit: 0 });
  if (selected.kind !== "ok") return false;
  const [kv] = selected.kvs;
  return kv === undefined ? holdsWithoutKeys(compare) : satisfies(compare, kv);
}

/**
 * Whether every pair in the compare's range satisfies it. "compacted" only if a snapshot from the
 * leader has replaced the revision meanwhile.
 */
export function* rangeCompareHolds(
  store: RangeStore,
  compare: Compare,
  keysPerStep: number,
): Steps<boolean | "compacted"> {
  const { key, rangeEnd, target } = compare;
  const keysOnly = target !== CompareTarget.VALUE && target !== CompareTarget.LEASE;
  const reader = store.reader(key, rangeEnd, { revision: 0, keysOnly, holds: true });
  if (typeof reader === "string") return "compacted";
  const budget = { rows: keysPerStep, pairs: keysPerStep, bytes: BYTES_PER_STEP };
  let holds = true;
  let pairs = 0;
  const check = (buffer: Uint8Array, start: number, end: number): void => {
    holds &&= satisfies(compare, new KvView(buffer, start, end));
  };
  try {
    for (; ; yield) {
      const read = reader.readInto(budget, check);
      if (read === "compacted") return read;
      pairs += read;
      if (!holds) return false;
      if (reader.done) return pairs > 0 || holdsWithoutKeys(compare);
    }
  } finally {
    reader.close();
  }
}

function holdsWithoutKeys(compare: Compare): boolean {
  return compare.target !== CompareTarget.VALUE && satisfies(compare, undefined);
}

function satisfies(compare: Compare, kv: KvView | undefined): boolean {
  const order = orderOf(compare, kv);
  switch (compare.result) {
    case CompareResult.EQUAL:
      return order === 0;
    case CompareResult.NOT_EQUAL:
      return order !== 0;
    case CompareResult.GREATER:
      return order > 0;
    case CompareResult.LESS:
      return order < 0;
    default:
      // etcd 3.7.4 lets a result outside the enum hold (server/etcdserver/txn/txn.go).
      return true;
  }
}

function orderOf(compare: Compare, kv: KvView | undefined): number {
  switch (compare.target) {
    case CompareTarget.VALUE:
      return compareBytes(kv?.value ?? EMPTY_BYTES, compare.value ?? EMPTY_BYTES);
    case CompareTarget.CREATE:
      return (kv?.createRevision ?? 0) - (compare.createRevision ?? 0);
    case CompareTarget.MOD:
      return (kv?.modRevision ?? 0) - (compare.modRevision ?? 0);
    case CompareTarget.VERSION:
      return (kv?.version ?? 0) - (compare.version ?? 0);
    case CompareTarget.LEASE: {
      const difference = (kv?.lease ?? 0n) - (compare.lease ?? 0n);
      return difference === 0n ? 0 : difference > 0n ? 1 : -1;
    }
    default:
      return 0;
  }
}
