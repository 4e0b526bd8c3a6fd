// SPDX-License-Identifier: Apache-2.0

import { META_KEYS } from "../../api/storage-schema.ts";
import type { CreateDigest } from "../../base/contracts/digest.ts";
import { encodeRevision } from "../../base/revision-key.ts";
import { BoltReader, type ByteSink, type ByteSource } from "../bolt/index.ts";
import type { BucketEdit } from "./bucket-edit.ts";
import { copyDatabase, editDatabase } from "./database-copy.ts";
import { writeDatabase } from "./database-writer.ts";
import { KeyRows } from "./key-rows.ts";
import { readTrailer, type SnapshotVerdict, verifySnapshot } from "./snapshot-file.ts";

const encoder = new TextEncoder();

/** A member of the restored cluster. */
export interface RestoredMember {
  readonly id: bigint;
  /** The member as etcd stores it. */
  readonly json: string;
}

export interface RestoreOptions {
  readonly createSha256: CreateDigest;
  /** Accepts a file with a missing or wrong hash. */
  readonly skipsHashCheck: boolean;
  readonly members: readonly RestoredMember[];
  /** The last entry of the new log, and its term. */
  readonly consistentIndex: number;
  readonly term: number;
  /** Raises the revision by this much; 0 for no change. */
  readonly bumpRevision: number;
  /** Keeps the revisions before a bump readable, instead of marking them as compacted. */
  readonly keepsHistory?: boolean;
}

export type RestoreOutcome =
  { readonly kind: "restored" } | Exclude<SnapshotVerdict, { readonly kind: "good" }>;

/**
 * Creates the database of a new cluster's member from a snapshot, in an empty file, durable when
 * this returns. It replaces the membership and resets the applied index; everything else stays,
 * including leases and users. Reports a missing or wrong hash, unless it is to be ignored; the
 * written file is useless then. Corruption throws a `BoltError`.
 *
 * One pass copies and hashes, followed by a commit of a few pages; a bump rewrites all pairs.
 */
export function restoreDatabase(
  source: ByteSource,
  target: ByteSource & ByteSink,
  options: RestoreOptions,
): RestoreOutcome {
  const { createSha256, skipsHashCheck, bumpRevision } = options;
  const trailer = readTrailer(source);
  if (trailer.kind === "missing" && !skipsHashCheck) return trailer;
  const copiesPairs = bumpRevision > 0;
  const verdict = verifySnapshot(source, createSha256, (slice, position) => {
    if (!copiesPairs) target.write(slice, position);
  });
  if (verdict.kind === "mismatch" && !skipsHashCheck) return verdict;
  if (copiesPairs) {
    const reader = new BoltReader(source);
    writeDatabase(target, (writer) => copyDatabase(reader, writer, restoreEdits(reader, options)));
  } else {
    const reader = new BoltReader(target);
    editDatabase(reader, target, restoreEdits(reader, options));
  }
  return { kind: "restored" };
}

/** A restore's edits of the buckets, for a store that is filled from the snapshot's rows. */
export function restoreEdits(
  reader: BoltReader,
  options: Pick<
    RestoreOptions,
    "members" | "consistentIndex" | "term" | "bumpRevision" | "keepsHistory"
  >,
): Map<string, BucketEdit> {
  const members = options.members.map(({ id, json }) => ({
    key: encoder.encode(id.toString(16)),
    value: encoder.encode(json),
  }));
  const meta = [
    { key: META_KEYS.consistentIndex, value: bigEndian(options.consistentIndex) },
    { key: META_KEYS.term, value: bigEndian(options.term) },
  ];
  const bump = bumpEdits(reader, options);
  return new Map<string, BucketEdit>([
    ...bump,
    ["members", { drops: true, puts: members }],
    ["members_removed", { drops: true, puts: [] }],
    ["meta", { puts: [...meta, ...(bump.get("meta")?.puts ?? [])] }],
  ]);
}

/** The edits that raise the revision; none for a bump of 0. */
export function bumpEdits(
  reader: BoltReader,
  { bumpRevision, keepsHistory }: Pick<RestoreOptions, "bumpRevision" | "keepsHistory">,
): Map<string, BucketEdit> {
  const edits = new Map<string, BucketEdit>();
  if (bumpRevision === 0) return edits;
  const bumped = encodeRevision(lastRowRevision(reader) + bumpRevision, 0);
  // A row without a pair, only for its revision.
  edits.set("key", { puts: [{ key: bumped, value: new Uint8Array(0) }] });
  if (!keepsHistory)
    edits.set("meta", { puts: [{ key: META_KEYS.scheduledCompactRevision, value: bumped }] });
  return edits;
}

/** The revision that a bump is added to; 0 without rows. */
export function lastRowRevision(reader: BoltReader): number {
  const rows = new KeyRows(reader);
  return rows.last() ? rows.main : 0;
}

function bigEndian(value: number): Uint8Array {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setBigUint64(0, BigInt(value));
  return bytes;
}
