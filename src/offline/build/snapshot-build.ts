// SPDX-License-Identifier: Apache-2.0

import { join } from "node:path";
import type { Disk, DiskFile } from "../../base/contracts/disk.ts";
import { FILE_MODE } from "../../base/file-modes.ts";
import { revisionAfterRestore } from "../../base/revision-key.ts";
import { BoltReader } from "../../core/bolt/index.ts";
import {
  bumpEdits,
  copyDatabase,
  lastRowRevision,
  writeDatabase,
} from "../../core/etcd-db/index.ts";
import { createSha256 } from "../../platform/sha256.ts";
import { systemClock } from "../../platform/system-clock.ts";
import type { ArchiveSource } from "../../recovery/read/choose-timeline.ts";
import { replayArchive } from "../../recovery/read/replay-archive.ts";
import type { RestoreReport } from "./restore-build.ts";
import { writeStoreDatabase } from "./store-database.ts";

const READ_BYTES = 1024 * 1024;

/** The complete input for a snapshot file of an archived state, for a thread. */
export interface SnapshotJob {
  readonly archive: ArchiveSource;
  /** An empty directory for the work, which the caller deletes. */
  readonly directory: string;
  readonly target: string;
  /** The revisions before a bump are marked as compacted. */
  readonly bumpRevision: number;
  /** Whether the bump grows to the revision that the clock gives a restore. */
  readonly followsClock?: boolean;
}

/** Writes a database with its hash, as `snapshot save` does. Durable when this resolves. */
export async function buildSnapshot(
  disk: Disk,
  job: SnapshotJob,
  { note, progress }: RestoreReport,
) {
  const { archive, directory, target } = job;
  const [replayDirectory, unbumped] = [join(directory, "replayed"), join(directory, "store.db")];
  const { store, replayed } = await replayArchive(disk, archive, replayDirectory, progress);
  writeStoreDatabase(disk, store, unbumped, "3.7");
  disk.removeTree(replayDirectory);
  const source = disk.open(unbumped, "read");
  const file = disk.open(target, "create-exclusive", FILE_MODE);
  try {
    const reader = new BoltReader(source);
    const from = lastRowRevision(reader);
    const byClock = job.followsClock ? revisionAfterRestore(from, systemClock.unixMs()) - from : 0;
    // The platform keeps the cluster ID, so `etcdx backup` recognizes the restore only by a large bump.
    const bumpRevision = Math.max(job.bumpRevision, byClock);
    note({ kind: "raised", from, by: bumpRevision });
    const edits = bumpEdits(reader, { bumpRevision });
    writeDatabase(file, (writer) => copyDatabase(reader, writer, edits));
    appendHash(file);
  } finally {
    file.close();
    source.close();
  }
  note({ kind: "replayed", ...replayed });
}

function appendHash(file: DiskFile): void {
  const [size, hash] = [file.size(), createSha256()];
  for (let at = 0; at < size; at += READ_BYTES)
    hash.update(file.read(at, Math.min(READ_BYTES, size - at)));
  file.write(hash.finish(), size);
  file.datasyncNow();
}
