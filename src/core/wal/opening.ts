// SPDX-License-Identifier: Apache-2.0

import { type Disk, DiskError, type DiskFile } from "../../base/contracts/disk.ts";
import { invariant } from "../../base/invariant.ts";
import { FIX_CORRUPTION, WalError } from "./errors.ts";
import type { SnapshotMark } from "./format.ts";
import type { LogCollector } from "./log-collector.ts";
import { type CollectedLog, collectLog, type ReadEnd, readLog } from "./reader.ts";
import { cutTornTail, type WalRepair } from "./repair.ts";
import { lostSyncedRecords } from "./synced-end.ts";

/** The WAL after the snapshot from which it is read. */
export type ReadLog = Pick<LogCollector, "hardState" | "entries">;

/**
 * May refuse the WAL by throwing; nothing has been changed by then. `loss` is the error to throw if
 * the WAL ends before its recorded synced end.
 */
export type AcceptLog = (log: ReadLog, loss: WalError | undefined) => void;

/** Facts about the WAL that are known before reading it. */
interface KnownLog {
  /** Entries up to here are already applied. */
  readonly heldIndex: number;
  readonly accept: AcceptLog;
}

/**
 * Reads the WAL after `start`. Cuts off a torn tail, once, unless its records were already relied
 * upon, or the caller refuses the rest.
 */
export function collectRepairing(
  disk: Disk,
  directory: string,
  start: SnapshotMark,
  { heldIndex, accept }: KnownLog,
): CollectedLog & { readonly repaired: WalRepair | undefined } {
  try {
    const collected = collectLog(disk, directory, start);
    accept(collected.log, lostSyncedRecords(disk, directory, collected.end.offset));
    return { ...collected, repaired: undefined };
  } catch (error) {
    if (!(error instanceof WalError) || error.code !== "torn") throw error;
    const whole = readLog(disk, directory, start);
    refuseLoss(whole, start, heldIndex, error);
    const torn = { path: error.file, offset: error.offset ?? 0, problem: error.message };
    accept(whole, lostSyncedRecords(disk, directory, torn.offset));
    const repaired = cutOff(disk, directory, torn);
    return { ...collectLog(disk, directory, start), repaired };
  }
}

function cutOff(disk: Disk, directory: string, torn: Parameters<typeof cutTornTail>[2]): WalRepair {
  try {
    return cutTornTail(disk, directory, torn);
  } catch (cause) {
    if (!(cause instanceof DiskError)) throw cause;
    const { path: file, offset } = torn;
    const text = {
      problem: `cannot truncate the record that a crash left incomplete: ${cause.message}`,
      fix: "check the disk (space for a copy of this file, hardware, mount) and restart the member",
    };
    throw new WalError("unusable", { file, offset }, text, { cause });
  }
}

/** A crash cannot tear records that were synced and applied: the disk has lost them. */
function refuseLoss(
  log: LogCollector,
  start: SnapshotMark,
  heldIndex: number,
  torn: WalError,
): void {
  const last = start.index + log.entries.length;
  const committed = Math.max(log.hardState.commit, heldIndex);
  if (committed <= last) return;
  const { file, offset = 0, record = 1 } = torn;
  const problem =
    `${torn.problem}, but entry ${committed} was committed, and without the record the WAL ends ` +
    `at entry ${last}`;
  const text = { problem, fix: FIX_CORRUPTION };
  throw new WalError("corrupt", { file, offset, record }, text, { cause: torn });
}

/** Size of each read and write. */
const REWRITE_BYTES = 1 << 20;

/**
 * Writes the used part of a segment again. After a failed sync the system still shows the lost data
 * and considers it clean: another sync would succeed and save none of it. We are about to rely on
 * these bytes, so they have to become dirty again.
 */
function rewrite(file: DiskFile, usedBytes: number): void {
  for (let at = 0; at < usedBytes; at += REWRITE_BYTES) {
    file.write(file.read(at, Math.min(REWRITE_BYTES, usedBytes - at)), at);
  }
}

/**
 * Opens the last segment for appending at `end`. Everything after the last record is cut off, so
 * that the rest of an unfinished write can never be read as a record.
 */
export function openEnd(
  disk: Disk,
  directory: string,
  end: ReadEnd,
  segmentBytes: number,
): DiskFile {
  const last = end.segments.at(-1);
  invariant(last !== undefined, "a WAL that was read has a segment");
  // The last process may have been killed after it had named this segment, and before the sync.
  disk.syncDirectory(directory);
  const file = disk.open(`${directory}/${last.name}`, "write");
  rewrite(file, end.offset);
  file.truncate(end.offset);
  if (end.offset < segmentBytes) file.truncate(segmentBytes);
  file.datasyncNow();
  return file;
}
