// SPDX-License-Identifier: Apache-2.0
//
// A restore raises the revision with a row that has no pair. etcd takes such rows for versions of one key, so a
// later one supersedes an earlier one in its hash and its compactions. For etcdx they belong to no key. Both
// compute the same hash as long as a store has only one such row, so a new bump removes the earlier ones.

import { META_KEYS } from "../../api/storage-schema.ts";
import { encodeRevision } from "../../base/revision-key.ts";
import type { BoltReader } from "../bolt/index.ts";
import type { BucketEdit } from "./bucket-edit.ts";
import { KeyRows } from "./key-rows.ts";
import { readRevisions } from "./revisions.ts";

export interface BumpOptions {
  /** Raises the revision by this much; 0 for no change. */
  readonly bumpRevision: number;
  /** Keeps the revisions before a bump readable, instead of marking them as compacted. */
  readonly keepsHistory?: boolean;
  /** Called if earlier bumps are removed, with the revision up to which that alone compacts the history. */
  readonly onEarlierBumps?: (compactedTo: number | undefined) => void;
}

/** The edits that raise the revision; none for a bump of 0. */
export function bumpEdits(
  reader: BoltReader,
  { bumpRevision, keepsHistory, onEarlierBumps }: BumpOptions,
): Map<string, BucketEdit> {
  const edits = new Map<string, BucketEdit>();
  if (bumpRevision === 0) return edits;
  const rows = new KeyRows(reader);
  const bumped = (rows.last() ? rows.main : 0) + bumpRevision;
  const earlier = bumpsIn(reader);
  const row = { key: encodeRevision(bumped, 0), value: new Uint8Array(0) };
  edits.set("key", { puts: [...deletionsOf(earlier), row] });
  // Without its row, only a compaction shows that an earlier bump has skipped revisions.
  const compact = keepsHistory ? earlier.at(-1) : bumped;
  const isNew = compact !== undefined && (!keepsHistory || compact > readRevisions(reader).compact);
  if (earlier.length > 0) onEarlierBumps?.(keepsHistory && isNew ? compact : undefined);
  if (isNew) {
    const value = encodeRevision(compact, 0);
    edits.set("meta", { puts: [{ key: META_KEYS.scheduledCompactRevision, value }] });
  }
  return edits;
}

/**
 * For a database that etcdutl has restored with a bump: removes the earlier bumps, as etcd would in the
 * compaction that the restore has scheduled. Any other database stays as its cluster's other members have it.
 */
export function unfinishedBumpEdits(reader: BoltReader): Map<string, BucketEdit> {
  const { compact, isCompacting } = readRevisions(reader);
  const rows = new KeyRows(reader);
  const isAtBump = isCompacting && rows.seek(compact) && rows.main === compact && isBump(rows);
  const earlier = isAtBump ? bumpsIn(reader).filter((revision) => revision < compact) : [];
  return new Map(earlier.length === 0 ? [] : [["key", { puts: deletionsOf(earlier) }]]);
}

function bumpsIn(reader: BoltReader): number[] {
  const revisions: number[] = [];
  const rows = new KeyRows(reader);
  for (let found = rows.first(); found; found = rows.next())
    if (isBump(rows)) revisions.push(rows.main);
  return revisions;
}

function isBump({ valueStart, end }: KeyRows): boolean {
  return valueStart === end;
}

function deletionsOf(revisions: readonly number[]): BucketEdit["puts"] {
  return revisions.map((revision) => ({ key: encodeRevision(revision, 0), value: undefined }));
}
