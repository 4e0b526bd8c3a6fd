// SPDX-License-Identifier: Apache-2.0

import {
  RangeRequest,
  RangeResponse,
  RangeRequest_SortOrder as SortOrder,
  RangeRequest_SortTarget as SortTarget,
} from "../../../api/gen/etcdserverpb.ts";
import type { KeyValue } from "../../../api/gen/mvccpb.ts";
import type { Init } from "../../../api/message-codec.ts";
import { compareBytes, EMPTY_BYTES } from "../../../base/bytes.ts";
import type { Call } from "../../../cli/command.ts";
import type { Session } from "../../../cli/connect.ts";
import { badArguments } from "../../../cli/failures/exit-code.ts";
import { wantedKeys, withKeys } from "../../../cli/keys/open-keys.ts";
import type { KeySource } from "../../../recovery/history/key-source.ts";

/** The answer of a server to a range request, from a snapshot or an archive. */
export function storedRange(call: Call, session: Session, init: Init<RangeRequest>) {
  const wanted = wantedKeys(call.values, withDefaults(init));
  const served = ["consistency", "stream"].find((name) => call.values.changed(name));
  if (served !== undefined)
    throw badArguments(
      `--${served} cannot be combined with --${wanted.archive ? "from" : "snapshot"}`,
    );
  return withKeys(call, session, wanted, (source) => rangeOf(source, init));
}

/** The request as a server reads it. */
function withDefaults(init: Init<RangeRequest>): RangeRequest {
  return RangeRequest.decode(RangeRequest.encode(init));
}

export async function rangeOf(source: KeySource, init: Init<RangeRequest>): Promise<RangeResponse> {
  const request = withDefaults(init);
  const { limit, sortTarget, keysOnly } = request;
  const range = { key: request.key, rangeEnd: request.rangeEnd };
  const kvs: KeyValue[] = [];
  let count = 0;
  for await (const page of source.pieces(range)) {
    count += page.length;
    if (!request.countOnly) for (const kv of page) if (isWanted(kv, request)) kvs.push(kv);
  }
  const isSorted = request.sortOrder !== SortOrder.NONE || sortTarget !== SortTarget.KEY;
  if (isSorted) kvs.sort(order(request));
  const most = limit > 0 ? limit : kvs.length;
  const header = { clusterId: 0n, memberId: 0n, revision: source.revision, raftTerm: 0 };
  const shown = kvs.slice(0, most);
  // Unless it sorts by value, a server takes the keys from its index, which has no leases.
  const omitted = { value: EMPTY_BYTES, ...(sortTarget !== SortTarget.VALUE && { lease: 0n }) };
  return RangeResponse.create({
    header,
    kvs: keysOnly ? shown.map((kv) => ({ ...kv, ...omitted })) : shown,
    more: kvs.length > most,
    count,
  });
}

function isWanted({ createRevision, modRevision }: KeyValue, request: RangeRequest): boolean {
  const { minCreateRevision, maxCreateRevision, minModRevision, maxModRevision } = request;
  const isWithin = (revision: number, least: number, most: number): boolean =>
    revision >= least && (most === 0 || revision <= most);
  return (
    isWithin(createRevision, minCreateRevision, maxCreateRevision) &&
    isWithin(modRevision, minModRevision, maxModRevision)
  );
}

/** Pairs are in key order, and the sort is stable. */
function order({ sortTarget, sortOrder }: RangeRequest): (a: KeyValue, b: KeyValue) => number {
  const direction = sortOrder === SortOrder.DESCEND ? -1 : 1;
  const compare = (a: KeyValue, b: KeyValue): number => {
    switch (sortTarget) {
      case SortTarget.VERSION:
        return a.version - b.version;
      case SortTarget.CREATE:
        return a.createRevision - b.createRevision;
      case SortTarget.MOD:
        return a.modRevision - b.modRevision;
      case SortTarget.VALUE:
        return compareBytes(a.value, b.value);
      default:
        return compareBytes(a.key, b.key);
    }
  };
  return (a, b) => direction * compare(a, b);
}
