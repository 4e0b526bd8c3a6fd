// SPDX-License-Identifier: Apache-2.0

import type { Disk } from "../../base/contracts/disk.ts";
import { type Member, storedMembers } from "../../core/membership/index.ts";
import type { KnownCorruption, LocalData } from "../../core/startup/index.ts";
import { readMetadata, Wal } from "../../core/wal/index.ts";
import { decodeMetadata, readMemberFiles } from "../../member/index.ts";
import { checkStore, isCorruptStore, memberIdsIn, type StoredState } from "./check-store.ts";
import type { DataPaths } from "./data-dir.ts";

/**
 * What a member's data and WAL directories contain. Changes nothing, and looks for no backups.
 * Only opening the files shows whether they are corrupt, so the caller says that.
 */
export function localData(
  disk: Disk,
  paths: DataPaths,
  corruption: KnownCorruption = "none",
): LocalData {
  const files = readMemberFiles(disk, paths);
  const hasWal = Wal.exists(disk, paths.wal);
  const metadata = hasWal ? readMetadata(disk, paths.wal) : undefined;
  const stored = storedState(disk, paths);
  const isReadable = stored !== undefined && stored !== "corrupt";
  const hasStore = stored === "corrupt" || (isReadable && stored.boundary.consistentIndex > 0);
  const state = (): LocalData["state"] => {
    if (files.diverged !== undefined && files.isDiscarded) return "incomplete";
    if (corruption !== "none" || files.lostEntries !== undefined) return "incomplete";
    if (hasWal) return "intact";
    return hasStore ? "incomplete" : "empty";
  };
  const identity = metadata
    ? decodeMetadata(metadata)
    : hasStore || hasWal
      ? files.fingerprint?.identity
      : undefined;
  const needsPeers = isReadable && identity !== undefined && state() === "incomplete";
  return {
    state: state(),
    isUnchecked: corruption === "reported",
    diverged: files.isDiscarded ? undefined : files.diverged,
    identity,
    storedMemberIds: isReadable ? memberIdsIn(stored) : [],
    storedVoters: needsPeers ? otherVoters(stored, identity.memberId) : [],
    marker: files.rejoining,
    rejoinedIds: files.rejoinedIds,
    hasBackups: false,
  };
}

function otherVoters(stored: StoredState, ownId: bigint): Member[] {
  try {
    return storedMembers(stored).filter(({ id, isLearner }) => id !== ownId && !isLearner);
  } catch {
    // The corruption may be in these rows.
    return [];
  }
}

function storedState(disk: Disk, paths: DataPaths): StoredState | "corrupt" | undefined {
  try {
    return checkStore(disk, paths);
  } catch (error) {
    if (isCorruptStore(error)) return "corrupt";
    throw error;
  }
}
