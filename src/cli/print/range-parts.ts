// SPDX-License-Identifier: Apache-2.0
//
// A long list is formatted in parts, since its text can need many times the memory of the response.

import type { RangeResponse } from "../../api/gen/etcdserverpb.ts";

const PART_BYTES = 64 * 1024;

/** Only the first part has the header, and only the last one `more` and `count`. */
export interface RangePart extends RangeResponse {
  readonly hasEarlier?: boolean;
  readonly hasLater?: boolean;
}

export function* rangeParts(whole: RangeResponse, partBytes = PART_BYTES): Generator<RangePart> {
  const { kvs } = whole;
  for (let at = 0, end = 0, hasLater = true; hasLater; at = end) {
    for (let bytes = 0, kv = kvs[end]; kv !== undefined && bytes < partBytes; kv = kvs[++end])
      bytes += kv.key.length + kv.value.length;
    const hasEarlier = at > 0;
    hasLater = end < kvs.length;
    yield {
      header: hasEarlier ? undefined : whole.header,
      kvs: kvs.slice(at, end),
      more: !hasLater && whole.more,
      count: hasLater ? 0 : whole.count,
      hasEarlier,
      hasLater,
    };
  }
}

/** Makes the line of JSON for a part into its share of one line for the whole. */
export function asJsonPart(line: string, { hasEarlier, hasLater }: RangePart): string {
  const inner = line.slice(
    hasEarlier ? '{"kvs":['.length : 0,
    hasLater ? -"]}\n".length : undefined,
  );
  return hasEarlier ? `,${inner}` : inner;
}
