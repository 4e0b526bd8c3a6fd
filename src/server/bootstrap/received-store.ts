// SPDX-License-Identifier: Apache-2.0
//
// Builds a store from a state that a leader sends, beside the live one. It replaces the live store
// once the WAL has a record of the snapshot, since only then does the WAL continue after it; if the
// member stops in between, at the next start. Meanwhile another state may arrive.

import { join } from "node:path";
import type { Disk } from "../../base/contracts/disk.ts";
import type { Logger } from "../../base/contracts/logger.ts";
import { FILE_MODE } from "../../base/file-modes.ts";
import { invariant } from "../../base/invariant.ts";
import { lmdbFormat } from "../../core/backend/index.ts";
import type { Snapshot } from "../../core/raft/index.ts";
import { Snapshotter } from "../../core/snap/index.ts";
import { lastValidSnapshot, WalError } from "../../core/wal/index.ts";
import { importInWorker, type SentSnapshot } from "../../member/conversion/index.ts";
import type { DataPaths } from "./data-dir.ts";
import { takePageSnapshot } from "./received-page-snapshot.ts";
import { writeArriving } from "./write-arriving.ts";

const CALLER = "bootstrap/received-store.ts";
/** Files with this prefix are deleted at a start. */
const DATABASE_NAME = "tmp-received";
const UNFINISHED_NAME = "store.receiving";
const RECEIVED_PREFIX = "store.received-";
/** Received stores that may still be used; beyond it, the oldest is deleted. */
const RECEIVED_MAX = 2;

function receivedName(index: number): string {
  return `${RECEIVED_PREFIX}${index.toString(16).padStart(16, "0")}`;
}

/** A state on its way, as a page snapshot of the sender's store or as a database of etcd. */
export interface ArrivingState {
  readonly isPageSnapshot: boolean;
  readonly bytes: AsyncIterable<Uint8Array>;
  /** Keeps a frozen disk from blocking the timeout of the connection. etcd as the sender has none. */
  readonly writesAsync?: boolean;
}

/**
 * Builds a store from the arriving state, durable when this resolves, with its `.snap` file.
 * Rejects, and leaves nothing, if the state does not match the snapshot. One at a time. Received
 * states up to `appliedIndex` are no longer needed. Returns the snapshot for Raft, which can be of
 * a later entry than the sent one.
 */
export async function receiveStore(
  disk: Disk,
  paths: DataPaths,
  sent: SentSnapshot,
  state: ArrivingState,
  appliedIndex: number,
): Promise<{ readonly bytes: number; readonly snapshot: Snapshot }> {
  let { snapshot } = sent;
  const waiting = receivedIndexes(disk, paths).filter((each) => each > appliedIndex);
  for (const unused of unusedStores(disk, paths, new Set(waiting.slice(-RECEIVED_MAX)))) {
    await removeStore(disk, unused);
  }
  const path = join(paths.snap, DATABASE_NAME);
  const directory = join(paths.snap, UNFINISHED_NAME);
  try {
    let bytes: number;
    if (state.isPageSnapshot)
      bytes = await takePageSnapshot(disk, directory, state.bytes, snapshot.metadata.index);
    else {
      bytes = await writeAll(disk, path, state);
      snapshot = await importInWorker({ database: path, directory, sent });
    }
    await new Snapshotter(disk, paths.snap).save(snapshot);
    const received = join(paths.snap, receivedName(snapshot.metadata.index));
    // The same state was received before, and may be about to be used.
    if (disk.stat(received) !== undefined) await removeStore(disk, directory);
    else disk.rename(directory, received);
    await disk.syncDirectoryAsync(paths.snap);
    return { bytes, snapshot };
  } catch (error) {
    await removeStore(disk, directory);
    throw error;
  } finally {
    await removeLargeFile(disk, path);
  }
}

/** Freeing the blocks and the cached pages of gigabytes would block the main thread for seconds. */
async function removeLargeFile(disk: Disk, path: string): Promise<void> {
  if (disk.stat(path) !== undefined) await disk.removeFileAsync(path);
}

async function removeStore(disk: Disk, directory: string): Promise<void> {
  await removeLargeFile(disk, join(directory, lmdbFormat.DATA_FILE));
  disk.removeTree(directory);
}

async function writeAll(
  disk: Disk,
  path: string,
  { bytes: database, writesAsync }: ArrivingState,
): Promise<number> {
  const file = disk.open(path, "create", FILE_MODE);
  try {
    return await writeArriving(file, database, (bytes, position) =>
      writesAsync ? file.writeAsync(bytes, position) : file.write(bytes, position),
    );
  } finally {
    file.close();
  }
}

/** The indexes of the received states, ascending. */
function receivedIndexes(disk: Disk, { snap }: DataPaths): number[] {
  const names = disk.list(snap).filter((name) => name.startsWith(RECEIVED_PREFIX));
  return names.map((name) => Number.parseInt(name.slice(RECEIVED_PREFIX.length), 16));
}

/** The directories of received states that are not kept, and of an incomplete one. */
function unusedStores(disk: Disk, paths: DataPaths, kept: ReadonlySet<number>): string[] {
  const unused = receivedIndexes(disk, paths).filter((index) => !kept.has(index));
  return [UNFINISHED_NAME, ...unused.map(receivedName)].map((name) => join(paths.snap, name));
}

/** At a start: uses the received state that the WAL continues from, and deletes all others. */
export function installReceivedStore(disk: Disk, paths: DataPaths, logger: Logger): void {
  const indexes = receivedIndexes(disk, paths);
  let index = 0;
  try {
    if (indexes.length > 0) index = lastValidSnapshot(disk, paths.wal)?.index ?? 0;
  } catch (error) {
    // Opening the WAL reports its corruption, with the remedy.
    if (error instanceof WalError) return;
    throw error;
  }
  for (const unused of unusedStores(disk, paths, new Set([index]))) disk.removeTree(unused);
  if (indexes.includes(index)) placeReceivedStore(disk, paths, index, logger);
}

/** Replaces the store by the state received for this entry. */
export function placeReceivedStore(
  disk: Disk,
  paths: DataPaths,
  index: number,
  logger: Logger,
): void {
  const received = join(paths.snap, receivedName(index));
  invariant(disk.stat(received) !== undefined, `the received state of entry ${index} is missing`);
  disk.removeTree(paths.store);
  disk.rename(received, paths.store);
  disk.syncDirectory(paths.snap);
  logger.log("info", CALLER, "replaced the store by the snapshot received from the leader", {
    "snapshot-index": index,
  });
}
