// SPDX-License-Identifier: Apache-2.0

import type { Disk } from "../../base/contracts/disk.ts";
import type { LocalData } from "../../core/recovery/index.ts";
import { readMetadata, Wal } from "../../core/wal/index.ts";
import { decodeMetadata } from "../../member/index.ts";
import { checkStore, DamagedStoreError, type StoredState } from "./check-store.ts";
import type { DataPaths } from "./data-dir.ts";
import { hasMarker, rejoinMarker } from "./marker-files.ts";
import { logStart } from "./member-state.ts";
import { readOrigin } from "./origin-file.ts";

/** What a member's data and WAL directories contain. Changes nothing, and looks for no backups. */
export function localData(disk: Disk, paths: DataPaths): LocalData {
  const metadata = Wal.exists(disk, paths.wal) ? readMetadata(disk, paths.wal) : undefined;
  const stored = storedState(disk, paths);
  const isReadable = stored !== undefined && stored !== "damaged";
  const hasStore = stored === "damaged" || (isReadable && stored.boundary.consistentIndex > 0);
  const hasLostEntries = hasMarker(disk, paths, "lost-entries");
  const state = (): LocalData["state"] => {
    if (hasLostEntries) return "incomplete";
    if (!Wal.exists(disk, paths.wal)) return hasStore ? "incomplete" : "empty";
    // A missing store is rebuilt from a WAL that still has every entry.
    return hasStore || logStart(disk, paths).index === 0 ? "intact" : "incomplete";
  };
  return {
    state: state(),
    identity: metadata
      ? decodeMetadata(metadata)
      : hasStore
        ? readOrigin(disk, paths)?.identity
        : undefined,
    storedMemberIds: isReadable ? memberIdsIn(stored) : [],
    marker: rejoinMarker(disk, paths),
    hasBackups: false,
  };
}

function storedState(disk: Disk, paths: DataPaths): StoredState | "damaged" | undefined {
  try {
    return checkStore(disk, paths);
  } catch (error) {
    if (error instanceof DamagedStoreError) return "damaged";
    throw error;
  }
}

function memberIdsIn(stored: StoredState): bigint[] {
  const ids: bigint[] = [];
  stored.forEach("members", (key) => {
    ids.push(BigInt(`0x${new TextDecoder().decode(key)}`));
  });
  return ids;
}
