// SPDX-License-Identifier: Apache-2.0

import { CLUSTER_KEYS, META_KEYS } from "../../api/storage-schema.ts";
import { copyBytes, EMPTY_BYTES } from "../../base/bytes.ts";
import { mainOf } from "../../base/revision-key.ts";
import type { Backend, PinnedView, Table } from "../../core/backend/index.ts";
import { decodeMember } from "../../core/membership/index.ts";
import { EMPTY_CONF_STATE, type Snapshot } from "../../core/raft/index.ts";
import { encodeMembershipV2 } from "../../core/snap/index.ts";

/**
 * The position of an exported state in the log and the members at that position, as in raft's
 * snapshots. Everything is read from the view: the member keeps applying meanwhile, and a follower
 * that got a later index would miss the entries in between.
 */
export function snapshotOf(view: Pick<PinnedView, "scan">): Snapshot {
  const meta = rowsOf(view, "meta");
  const members = [...rowsOf(view, "members").values()].map((row) => decodeMember(text(row)));
  const removedIds = [...rowsOf(view, "members_removed").keys()].map((id) => BigInt(`0x${id}`));
  const version = rowsOf(view, "cluster").get(text(CLUSTER_KEYS.version));
  const idsOf = (isLearner: boolean): bigint[] =>
    members.filter((member) => member.isLearner === isLearner).map(({ id }) => id);
  return {
    data: encodeMembershipV2({
      members,
      removedIds,
      version: version === undefined ? undefined : text(version),
    }),
    metadata: {
      index: numberIn(meta, META_KEYS.consistentIndex),
      term: numberIn(meta, META_KEYS.term),
      confState: { ...EMPTY_CONF_STATE, voters: idsOf(false), learners: idsOf(true) },
    },
  };
}

/** The revision that a member would have with this state. */
export function revisionOf(view: Pick<Backend, "get" | "lastKey">): number {
  const mainIn = (revision: Uint8Array | undefined): number => (revision ? mainOf(revision, 0) : 1);
  return Math.max(
    mainIn(view.lastKey("key")),
    mainIn(view.get("meta", META_KEYS.finishedCompactRevision)),
    mainIn(view.get("meta", META_KEYS.scheduledCompactRevision)),
    1,
  );
}

/** The rows of a small table by their keys as text. */
function rowsOf(view: Pick<PinnedView, "scan">, table: Table): Map<string, Uint8Array> {
  const rows = new Map<string, Uint8Array>();
  view.scan(table, EMPTY_BYTES, undefined, (keys, keyStart, keyEnd, values, start, end) => {
    rows.set(text(keys.subarray(keyStart, keyEnd)), copyBytes(values.subarray(start, end)));
    return true;
  });
  return rows;
}

function numberIn(rows: ReadonlyMap<string, Uint8Array>, key: Uint8Array): number {
  const value = rows.get(text(key));
  if (value === undefined) return 0;
  return Number(new DataView(value.buffer, value.byteOffset, 8).getBigUint64(0));
}

function text(bytes: Uint8Array): string {
  return new TextDecoder().decode(bytes);
}
