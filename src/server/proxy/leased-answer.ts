// SPDX-License-Identifier: Apache-2.0

import { type RangeRequest, RangeResponse, type TxnResponse } from "../../api/gen/etcdserverpb.ts";
import { binaryString } from "../../base/binary-string.ts";
import type { Namespace } from "./namespace.ts";
import type { OwnedKeys } from "./owned-keys.ts";

/** Whether the state of a single key satisfies a read. */
export function isOfOneKey(request: RangeRequest): boolean {
  const { key, rangeEnd, revision } = request;
  const { sortOrder, sortTarget } = request;
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request;
  const filters = [minModRevision, maxModRevision, minCreateRevision, maxCreateRevision];
  // The cluster checks the sort, which changes nothing.
  const others = [revision, sortOrder, sortTarget, ...filters];
  return key.length > 0 && rangeEnd.length === 0 && others.every((field) => field === 0);
}

/**
 * The response to a read of a whole key, from a range within a transaction. It is kept if the key is
 * owned.
 * @param at the position of the range
 */
export function leasedAnswer(
  key: Uint8Array,
  { header, responses }: TxnResponse,
  at: number,
  namespace: Namespace,
  keys: OwnedKeys | undefined,
): Uint8Array {
  const found = namespace.rangeAnswer(responses[at]?.responseRange ?? RangeResponse.create());
  const answer = RangeResponse.encode({ ...found, header });
  // A key with a lease may go without a write.
  const isKept = found.kvs.every(({ lease }) => lease === 0n);
  keys?.learn(binaryString(key), header?.revision ?? 0, isKept ? answer : undefined);
  return answer;
}

/** The part of such a response that a read has asked for. */
export function partOf(answer: Uint8Array, { keysOnly, countOnly }: RangeRequest): Uint8Array {
  if (!keysOnly && !countOnly) return answer;
  const { kvs, ...rest } = RangeResponse.decode(answer);
  const shown = countOnly
    ? []
    : kvs.map((pair) => ({ ...pair, value: new Uint8Array(0), lease: 0n }));
  return RangeResponse.encode({ ...rest, kvs: shown });
}
