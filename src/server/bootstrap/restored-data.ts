// SPDX-License-Identifier: Apache-2.0
//
// Gives a restored directory the history that its members have chosen. Each write is atomic, and a start after a
// crash repeats them all, until `member/origin` shows that the member has run.

import { join } from "node:path";
import { META_KEYS } from "../../api/storage-schema.ts";
import { EMPTY_BYTES } from "../../base/bytes.ts";
import type { Disk } from "../../base/contracts/disk.ts";
import { invariant } from "../../base/invariant.ts";
import { encodeRevision, mainOf } from "../../base/revision-key.ts";
import { type Backend, openLmdbBackend } from "../../core/backend/index.ts";
import { type Member, storedMembers } from "../../core/membership/index.ts";
import { KeyRowImporter } from "../../core/mvcc/index.ts";
import { confStateOf } from "../../core/replica/index.ts";
import type { History, RestoredData } from "../../core/startup/index.ts";
import { listSegments, readLog, Wal } from "../../core/wal/index.ts";
import {
  decodeMetadata,
  encodeMetadata,
  INITIAL_TERM,
  readMemberFiles,
  removeMemberFile,
} from "../../member/index.ts";
import { checkStore } from "./check-store.ts";
import { type DataPaths, storeError } from "./data-dir.ts";

/** In the WAL directory, whose parent may not be writable. */
const NEW_WAL = "restored.tmp";

/** A restored member that has never run. */
export interface UnstartedMember {
  readonly id: bigint;
  readonly data: RestoredData;
  readonly members: readonly Member[];
}

export function unstartedMember(disk: Disk, paths: DataPaths): UnstartedMember | undefined {
  const { restored: data, fingerprint } = readMemberFiles(disk, paths);
  if (data === undefined || fingerprint !== undefined) return undefined;
  // The steps of the start report a missing WAL or store.
  const stored = Wal.exists(disk, paths.wal) ? checkStore(disk, paths) : undefined;
  if (stored === undefined) return undefined;
  const log = stored.boundary.term === INITIAL_TERM ? readLog(disk, paths.wal) : undefined;
  if (log?.metadata !== undefined && log.hardState.term === INITIAL_TERM)
    return { id: decodeMetadata(log.metadata).memberId, data, members: storedMembers(stored) };
  // It has lost `member/origin`, and a new WAL would lack its votes.
  removeMemberFile(disk, paths, "restored");
  return undefined;
}

export async function writeHistory(
  disk: Disk,
  paths: DataPaths,
  member: UnstartedMember,
  { clusterId, revision }: History,
): Promise<void> {
  if (member.data.seenRevision !== undefined) {
    try {
      const backend = await openLmdbBackend(paths.store, { directoryOps: disk });
      await moveBump(backend, revision).finally(() => backend.close());
    } catch (cause) {
      throw storeError(paths, cause);
    }
  }
  replaceClusterId(disk, paths, member, clusterId);
}

/** The bump is the last row. It has no key, so the index does not refer to it. */
async function moveBump(backend: Backend, revision: number): Promise<void> {
  const [old, row] = [backend.lastKey("key"), encodeRevision(revision, 0)];
  invariant(old !== undefined, "a bumped store has a row");
  if (mainOf(old, 0) === revision) return;
  const compacted = backend.getCopy("meta", META_KEYS.scheduledCompactRevision);
  if (compacted !== undefined && mainOf(compacted, 0) === mainOf(old, 0))
    backend.put("meta", META_KEYS.scheduledCompactRevision, row);
  backend.delete("key", old);
  new KeyRowImporter(backend).add(row, EMPTY_BYTES);
  backend.wantIndex();
  await backend.commit();
}

/** The ID is in the first record of the only segment, on which all checksums depend. */
function replaceClusterId(
  disk: Disk,
  paths: DataPaths,
  { id: memberId, members }: UnstartedMember,
  clusterId: bigint,
): void {
  const directory = join(paths.wal, NEW_WAL);
  disk.removeTree(directory);
  const { hardState, entries } = readLog(disk, paths.wal);
  const metadata = encodeMetadata({ memberId, clusterId });
  const wal = Wal.create(disk, directory, metadata, { first: { hardState, entries } });
  try {
    wal.saveSnapshot(entries.length, INITIAL_TERM, confStateOf(members));
    wal.syncNow();
  } finally {
    wal.close();
  }
  for (const { name } of listSegments(disk, directory))
    disk.rename(join(directory, name), join(paths.wal, name));
  disk.removeTree(directory);
  disk.syncDirectory(paths.wal);
}
