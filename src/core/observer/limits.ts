// SPDX-License-Identifier: Apache-2.0

import { revisionDataBytes } from "../../base/space.ts";

const HOUR_MS = 3_600_000;

/** The interval of an observer's checks. Each makes one linearizable read. */
export const CHECK_MS = 2000;
/** The voters count as unable to reach the observer after this time without their connections. */
export const UNREACHABLE_MS = 10_000;
/** Checks in a row at which no voter lists the observer before it exits. A removal is reported sooner. */
export const UNLISTED_CHECKS = 3;
/** Compactions that wait for a comparison. etcd keeps the hashes of as many. */
export const PENDING_COMPARISONS_MAX = 10;
/** Reads that wait for the archive; a further one replaces the newest. */
export const UNARCHIVED_READS_MAX = 1000;
/** A Raft snapshot is given up after this time, since etcd's file grows while it sends one. */
export const SNAPSHOT_MS_MAX = 600_000;

/** The pause after so many Raft snapshots that have not let the observer catch up: 10 s, 1 min, 6 min, … */
export function snapshotPauseMs(attempts: number): number {
  return attempts === 0 ? 0 : Math.min(10_000 * 6 ** (attempts - 1), HOUR_MS);
}

/**
 * The time that voters get for a compaction, before they are asked for its hash. etcd takes about 20 ms for
 * 1,000 rows. Each of the `scans`, by a voter that did not have the hash, makes it four times as long.
 */
export function comparisonDelayMs(rows: number, bytes: number, scans: number): number {
  // An estimate from revisions is far too high after a restore has raised them.
  const rowsMax = bytes / revisionDataBytes(0);
  return Math.min((5000 + Math.min(rows, rowsMax) / 10 + bytes / 20_000) * 4 ** scans, HOUR_MS);
}
