// SPDX-License-Identifier: Apache-2.0
//
// The changes on disk when a member rejoins under a new ID. Each can be repeated after a crash.

import { basename, dirname, join } from "node:path";
import type { Disk } from "../../base/contracts/disk.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { makeDurableDirectory } from "../../base/durable-directory.ts";
import { DIRECTORY_MODE } from "../../base/file-modes.ts";
import type { KnownCorruption, LocalData } from "../../core/startup/index.ts";
import {
  markCorruption,
  markRejoining,
  readMemberFiles,
  removeMemberFile,
} from "../../member/index.ts";
import { DataDirError, type DataPaths, dataPaths } from "./data-dir.ts";
import { localData } from "./local-data.ts";
import type { FoundingOptions, Joining } from "./member-state.ts";

const CALLER = "bootstrap/rejoin.ts";
/** Segments, the next segment in preparation, the synced end, and the copy that a repair leaves. */
const WAL_FILE = /^([0-9a-f]{16}-[0-9a-f]{16}\.wal(\.broken)?|\d\.tmp)$/;

/** The member's disk, as used by the code that negotiates its start with the peers. */
export interface LocalDisk {
  inspect(): Promise<LocalData>;
  /** Must precede every membership change. Throws if the member could not start afterwards. */
  prepareChange(clusterId: bigint): void;
}

export type StartPlan =
  | { readonly kind: "resume" }
  | { readonly kind: "bootstrap"; readonly founding: FoundingOptions }
  | {
      readonly kind: "join";
      readonly joining: Joining;
      /** False for a new member, which has lost nothing. */
      readonly isRejoin: boolean;
    };

/** Looks for backups of an earlier cluster, until it is stopped. */
export interface BackupSearch {
  hasBackups(): Promise<LocalData["hasBackups"]>;
  stop(): void;
}

/** Decides with the peers how a member with `--rejoin` starts; waits for as long as that takes. */
export interface Rejoining {
  plan(disk: LocalDisk): Promise<StartPlan>;
}

export function localDisk(
  disk: Disk,
  paths: DataPaths,
  {
    backups,
    corruption,
  }: { readonly backups?: BackupSearch | undefined; readonly corruption?: KnownCorruption } = {},
): LocalDisk {
  return {
    inspect: async () => {
      const local = localData(disk, paths, corruption);
      // Backups matter only to a member that could create a new cluster.
      const mayBootstrap = local.state === "empty" && local.marker === undefined;
      return mayBootstrap && backups ? { ...local, hasBackups: await backups.hasBackups() } : local;
    },
    prepareChange: (clusterId) => {
      // The generation before is deleted, and its name may be in use for something else.
      for (const path of [paths.wal, externalPreviousWal(paths)]) {
        if (path !== undefined) checkWalDirectory(disk, path);
      }
      markRejoining(disk, paths, clusterId);
    },
  };
}

/** Where a WAL outside the member directory is moved to, since it may be on another volume. */
function externalPreviousWal({ wal, member }: DataPaths): string | undefined {
  return dirname(wal) === member ? undefined : `${wal}.previous`;
}

function checkWalDirectory(disk: Disk, wal: string): void {
  const names = disk.stat(wal)?.isDirectory === false ? [basename(wal)] : disk.list(wal);
  const foreign = names.filter((name) => !WAL_FILE.test(name));
  if (foreign.length === 0) return;
  throw new DataDirError(
    `cannot rejoin: ${wal} contains files that are not part of a WAL ` +
      `(${foreign.slice(0, 3).join(", ")}); move them away, or set --wal-dir to a new directory`,
  );
}

/**
 * Moves the store and the WAL to `member/previous`, which is a data directory itself, in place of the
 * generation before.
 */
export function moveDataAside(disk: Disk, paths: DataPaths, logger: Logger): void {
  const previous = join(paths.member, "previous");
  const staging = dataPaths(`${previous}.tmp`, undefined);
  const move = (from: string, to: string): void => {
    disk.removeTree(to);
    disk.syncDirectory(from);
    disk.rename(from, to);
    for (const path of [to, from]) disk.syncDirectory(dirname(path));
  };
  // A WAL directory without a segment is moved too, since the new WAL needs its name.
  if (disk.list(paths.wal).length > 0) {
    makeDurableDirectory(disk, staging.member, DIRECTORY_MODE);
    // The WAL goes first: without it, no start can use the old ID again.
    move(paths.wal, externalPreviousWal(paths) ?? staging.wal);
  }
  removeMemberFile(disk, paths, "lost-entries");
  const isHalfMoved = disk.stat(staging.member) !== undefined && !disk.stat(staging.snap);
  // The empty store of an interrupted start must not replace the previous generation.
  if (isHalfMoved || localData(disk, paths).state !== "empty") {
    makeDurableDirectory(disk, staging.member, DIRECTORY_MODE);
    // Nothing in the pages of a contradicted store shows that its keys are in doubt.
    const { corruption } = readMemberFiles(disk, paths);
    if (corruption?.kind === "contradicted") markCorruption(disk, staging, corruption);
    move(paths.snap, staging.snap);
    makeDurableDirectory(disk, paths.snap, DIRECTORY_MODE);
  }
  if (disk.stat(staging.data) === undefined) return;
  move(staging.data, previous);
  const text = "moved the old data aside; it can be deleted once this member is healthy";
  logger.log("warn", CALLER, text, { path: previous });
}
