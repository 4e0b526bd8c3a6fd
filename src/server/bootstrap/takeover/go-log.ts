// SPDX-License-Identifier: Apache-2.0

import type { Disk } from "../../../base/contracts/disk.ts";
import { decodeRequest } from "../../../core/apply/index.ts";
import type { Backend } from "../../../core/backend/index.ts";
import { ClusterMembership, type MemberChange } from "../../../core/membership/index.ts";
import { decodeConfChange, type Entry, EntryType } from "../../../core/raft/index.ts";
import { memberChangeOf } from "../../../core/replica/index.ts";
import {
  countKeysV2,
  decodeMembershipV2,
  SnapError,
  Snapshotter,
} from "../../../core/snap/index.ts";
import { lastValidSnapshot, readLog, validSnapshotEntries } from "../../../core/wal/index.ts";
import { decodeMetadata } from "../../../member/index.ts";
import { DataDirError, type DataPaths } from "../data-dir.ts";

/** Facts in a member's log that its database may lack. */
export interface GoLog {
  /** The snapshot that the WAL starts from; 0 and 0 if it starts at its beginning. */
  readonly start: { readonly index: number; readonly term: number };
  readonly entries: readonly Entry[];
  readonly memberId: bigint | undefined;
}

export function readGoLog(disk: Disk, paths: DataPaths): GoLog {
  const found = lastValidSnapshot(disk, paths.wal) ?? { index: 0, term: 0 };
  const start = { index: found.index, term: found.term };
  const { entries, metadata } = readLog(disk, paths.wal, start);
  return { start, entries, memberId: metadata && decodeMetadata(metadata).memberId };
}

/** The term of an entry, for databases of 3.4, which do not store it. */
export function termAt({ start, entries }: GoLog, index: number): number {
  return index === start.index ? start.term : (entries[index - start.index - 1]?.term ?? 0);
}

/**
 * Restores the membership of a member of 3.4 or 3.5 at `index`, from its snapshot and later changes
 * in the WAL. Its buckets may be out of date, since these versions do not read them.
 */
export function rebuildMembership(
  disk: Disk,
  paths: DataPaths,
  backend: Backend,
  log: GoLog,
  index: number,
): void {
  const membership = new ClusterMembership(backend);
  if (log.start.index > 0) loadSnapshot(disk, paths, membership);
  for (const entry of log.entries) {
    if (entry.index > index) break;
    applyToMembership(entry, membership);
  }
}

/**
 * The result of `read` for the newest readable `.snap` file that the WAL knows; undefined if there
 * is none.
 */
function fromSnapshot<T>(
  disk: Disk,
  paths: DataPaths,
  read: (data: Uint8Array) => T,
): T | undefined {
  const known = validSnapshotEntries(disk, paths.wal);
  const snapshotter = new Snapshotter(disk, paths.snap);
  for (const name of snapshotter.list()) {
    try {
      const { data, metadata } = snapshotter.read(name);
      const isKnown = known.some(
        ({ index, term }) => index === metadata.index && term === metadata.term,
      );
      if (isKnown) return read(data);
    } catch (error) {
      // Like etcd, continue with the next older one.
      if (!(error instanceof SnapError || error instanceof SyntaxError)) throw error;
    }
  }
  return undefined;
}

/** The number of keys of the version 2 API in the snapshot; later entries have none. */
export function keysOfVersion2(disk: Disk, paths: DataPaths, { start }: GoLog): number {
  return start.index === 0 ? 0 : (fromSnapshot(disk, paths, countKeysV2) ?? 0);
}

function loadSnapshot(disk: Disk, paths: DataPaths, membership: ClusterMembership): void {
  const found = fromSnapshot(disk, paths, decodeMembershipV2);
  if (found === undefined) {
    throw new DataDirError(
      `no .snap file in ${paths.snap} is readable and recorded in the WAL in ${paths.wal}, ` +
        "and only such a file lists the members of the cluster; restore the data directory " +
        "from a snapshot",
    );
  }
  for (const member of found.members) membership.change({ kind: "add", member });
  for (const id of found.removedIds) membership.rememberRemoved(id);
  if (found.version !== undefined) membership.setClusterVersion(found.version);
}

function applyToMembership(entry: Entry, membership: ClusterMembership): void {
  if (entry.data.length === 0) return;
  if (entry.type === EntryType.confChange) {
    const change: MemberChange = memberChangeOf(decodeConfChange(entry.data));
    if (membership.check(change) === undefined) membership.change(change);
    return;
  }
  const { request } = decodeRequest(entry.data);
  if (request.kind === "clusterVersionSet") membership.setClusterVersion(request.version);
  if (request.kind !== "clusterMemberAttrSet") return;
  const { memberID, memberAttributes } = request.attributes;
  if (membership.member(memberID) === undefined) return;
  const { name = "", clientUrls = [] } = memberAttributes ?? {};
  membership.setAttributes(memberID, name, clientUrls);
}
