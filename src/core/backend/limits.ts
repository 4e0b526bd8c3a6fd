// SPDX-License-Identifier: Apache-2.0
//
// The limits of the store's writes, its background work and its file. ADR 35 explains the pace, and
// ADR 44 the file's bound.

import { invariant } from "../../base/invariant.ts";
import { DEFRAGMENT_SPARE_BYTES, DISK_FULL_BYTES } from "../../base/space.ts";

const KIB = 1024;
const MIB = 1024 * KIB;

// Commits of rows.

/** From this number of operations on, `wantsCommit` is true, like etcd's batch limit. */
export const COMMIT_OPERATIONS = 10_000;
/**
 * From this many buffered bytes on, `wantsCommit` is true. They occupy several times their size until
 * they are collected.
 */
export const COMMIT_BYTES = 4 * MIB;
/** On a slow disk, the size that triggers a commit shrinks from `COMMIT_BYTES` down to this one. */
export const COMMIT_BYTES_MIN = 64 * KIB;
/**
 * How often the shell commits below both limits. Each commit syncs the disk that the WAL needs too.
 * Snapshots and others that need the store on disk commit it themselves.
 */
export const COMMIT_INTERVAL_MS = 1000;
/**
 * Under load, commits follow each other after this pause, once they have `BUSY_COMMIT_BYTES`. The WAL's
 * fsync waits for a commit's pages, which may be scattered: a cloud volume writes 50 in 100 ms.
 */
export const BUSY_COMMIT_PAUSE_MS = 100;
export const BUSY_COMMIT_BYTES = 128 * KIB;
/** A large transaction shows no progress until it ends, so it may take as long as at this speed. */
export const SLOWEST_BYTES_PER_MS = 4096;
/** Any transaction that takes longer is made smaller. Throttles often work in periods of 100 ms. */
export const TRANSACTION_MS_MAX = 120;
/** The factor by which a transaction may be larger than the previous one. */
export const TRANSACTION_GROWTH = 1.25;

// The write buffer.

/** From this number of bytes in memory on, waiting or being written, `isFull` is true. */
export const BUFFER_BYTES_MAX = 256 * MIB;
/** The share of the buffer that small entries may add while a full buffer is committed. */
export const BUFFER_RESERVE_SHARE = 1 / 32;

// Flushes of the key index.

/** A commit starts a flush of the index once this many operations have gathered for it. */
export const INDEX_OPERATIONS = 65_536;
/**
 * A commit starts a flush of the index at this many bytes, of the index itself or of rows that it
 * lacks.
 */
export const INDEX_BYTES = 64 * MIB;
/** A commit starts a flush of the index when the index takes this share of the write buffer. */
export const INDEX_BUFFER_SHARE = 1 / 4;
/** From this share on, a flush keeps up with the writers. The buffer then holds twice as much at most. */
export const INDEX_BUFFER_SHARE_MAX = 3 / 8;
/**
 * A large index waits for as many operations as it has keys, and for proportionally more
 * bytes of rows, up to this factor. After a crash, a start reads these rows again.
 */
export const INDEX_SCALE_MAX = 4;

// Background work.

/** From this pressure on, background work makes no pauses. Above it, its steps grow. */
export const PRESSURE_BEHIND = 0.5;
/** At a pressure of 1, slices and transactions are larger by this factor. */
export const STEP_SCALE_MAX = 16;
/** A slice of the main thread ends with the step that exceeds this time. */
export const SLICE_MS = 1.5;
/** The pause after a slice while there are requests, which leaves background work a fifth of the loop. */
export const SLICE_PAUSE_MS = 5;
/**
 * After this time without a request, there are no pauses. The duration of an iteration does not show
 * whether there are any: writes mostly wait for the disk.
 */
export const QUIET_MS = 50;
/** The intended duration of one transaction. */
export const STEP_MS = 30;
/** Pressure does not make a transaction longer than this. */
export const STEP_MS_MAX = 480;
/** A transaction costs about 13 writes besides its leaf pages, which often need only a few. */
export const STEP_PAGES_FIRST = 64;
/** For a slow disk whose free pages are scattered, so that each page is a write. */
export const STEP_PAGES_MIN = 16;
/** Limits the wait when the disk suddenly gets slower, or the free pages more scattered. */
export const STEP_PAGES_MAX = 512;
/**
 * After a stop no client waits for the disk, and a small step costs as many syncs as a large one. The file
 * can grow by three such steps, so they are only for a disk with `DISK_RESERVE_BYTES` free.
 */
export const STEP_PAGES_STOPPED = 2048;
/** While clients write, a transaction is followed by a pause of this multiple of its duration. */
export const STEP_PAUSE_FACTOR = 2;
export const STEP_PAUSE_MS_MAX = 200;

// Compactions.

/** Rows per step: a fraction of a millisecond, or 2 ms before the code is compiled. */
export const COMPACTION_STEP_ROWS = 200;
/** Rows that are found before they are removed, in 8 MB. A larger queue puts more on each page. */
export const COMPACTION_QUEUE_ROWS_MAX = 524_288;
/** Writers may add as many rows as a compaction removes, or this many, before its pressure is 1. */
export const COMPACTION_LAG_ROWS_MIN = 50_000;
/** For a compaction's pressure, this many written bytes count as a further row. */
export const COMPACTION_LAG_ROW_BYTES = KIB;
/**
 * Once writers have added `rowsPerKey` rows for each live key, a compaction's transaction may change `pagesPerWrite` pages
 * for each write during the previous one, up to `pagesMax`. A threshold that followed the backlog would grow with it.
 */
export const COMPACTION_CATCH_UP = { rowsPerKey: 2, pagesPerWrite: 2, pagesMax: 2048 } as const;
/** Between these shares of the quota in use, a compaction's pressure rises from 0 to 1. */
export const COMPACTION_QUOTA_SHARES = { from: 0.5, to: 0.9 } as const;

// Writes that wait at the quota for a compaction.

/** Beyond these limits a write fails with "too many requests". */
export const QUOTA_WAIT_MS_MAX = 5000;
export const QUOTA_WAIT_WRITES_MAX = 10_000;
export const QUOTA_WAIT_BYTES_MAX = 64 * MIB;
/** Uncompacted data of this multiple of the quota raises NOSPACE although a compaction is in progress. */
export const QUOTA_EXCESS_MAX = 1.25;

// Reads.

/** A slice of a read ends after this time. Only one that waits for the disk takes so long. */
export const READ_SLICE_MS = 2;
/** The reads of one slice that other threads do together. Each one delays the WAL's next write. */
export const MISSING_PAGES_MAX = 16;
/** A slice that has met a missing value tries further keys until so many in a row were cached. */
export const CACHED_VALUES_TRIED_MAX = 8;
/** After so many slices in a row without progress, the main thread waits for the pages of the next one. */
export const INTERRUPTED_SLICES_MAX = 32;
/** Reads that wait for missing pages; further ones are rejected, except a client's first. */
export const DISK_WAITS_MAX = 10_000;
/** The memory for the row counts of pages: enough for every page of a store of 8 GiB. */
export const ROW_COUNTS_BYTES_MAX = 24 * MIB;

// The file.

/** Entries of the free list that the allocator loads. A commit's CPU time grows with their square. */
export const FREE_ENTRIES_LOADED_MAX = 8000;
/** A longer free list is discarded after a commit. A list that is kept but full would never be refilled. */
export const FREE_ENTRIES_RETAINED_MAX = 7500;
/** The bound of the store's file: this multiple of the highest use, plus these bytes. */
export const FILE_BOUND = { factor: 2, bytes: 64 * MIB } as const;
/** The file size at which a member defragments: this multiple of the highest use, plus these bytes. */
export const FILE_DEFRAGMENT = { factor: 1.75, bytes: 48 * MIB } as const;
/** At a start, the file is taken to be this multiple of the highest use so far. */
export const FILE_INHERITED_FACTOR = 1.5;
/** Writes that take more than 40 MiB of the disk in this time can fill it before the alarm. */
export const FILE_CHECK_MS = 250;
/** A member that waits for its turn to defragment asks again after a multiple of this time. */
export const DEFRAGMENT_TURN_MS = 500;
/** The time between a failed defragmentation and the next attempt. */
export const DEFRAGMENT_RETRY_MS = 10_000;
/** With less free disk space, a file that needs a defragmentation does not wait for its turn. */
export const DISK_RESERVE_BYTES = 256 * MIB;
/** Buffered rows and index entries take up to this multiple in the file, whose pages can be half full. */
export const BUFFER_DISK_FACTOR = 2;
/** A defragmentation leaves free these bytes, plus this multiple of the largest commit during it. */
export const DEFRAGMENT_SPARE = { bytes: DEFRAGMENT_SPARE_BYTES, commits: 8 } as const;
/** On a disk below `DISK_RESERVE_BYTES`, the open view of a snapshot may cost this share of what is free. */
export const TRANSFER_FREE_SHARE_MAX = 1 / 4;
export const TRANSFER_CHECK_MS = 100;

/** Verified pages that the main thread keeps for lookups: 4 MiB. */
export const CACHED_PAGES = 1024;
/** Beside those, 8 MiB at most: the branches of a store of about 4 GB. */
export const CACHED_BRANCHES = 2048;
/** Verified pages that the writer thread keeps. It reads a page before and after the page is replaced. */
export const CACHED_PAGES_OF_WRITER = 1024;
/** Commits wait for a step of the scrubber, which ends after this time or this many pages. */
export const SCRUB_STEP_MS = 10;
export const SCRUB_STEP_PAGES = 1024;

invariant(COMMIT_BYTES_MIN <= BUSY_COMMIT_BYTES, "commits are small only on a slow disk");
invariant(COMMIT_BYTES <= BUFFER_BYTES_MAX * BUFFER_RESERVE_SHARE, "the reserve holds a commit");
invariant(INDEX_BYTES <= BUFFER_BYTES_MAX * INDEX_BUFFER_SHARE, "a flush begins within its share");
invariant(INDEX_BUFFER_SHARE < INDEX_BUFFER_SHARE_MAX, "a flush begins before it is urgent");
invariant(2 * INDEX_BUFFER_SHARE_MAX < 1, "the index alone does not fill the buffer");
invariant(STEP_MS < TRANSACTION_MS_MAX && TRANSACTION_MS_MAX < STEP_MS_MAX, "durations ascend");
invariant(STEP_PAGES_MIN < STEP_PAGES_FIRST && STEP_PAGES_FIRST < STEP_PAGES_MAX, "sizes ascend");
invariant(SLICE_MS * STEP_SCALE_MAX < BUSY_COMMIT_PAUSE_MS, "a slice does not delay a commit");
invariant(
  FILE_INHERITED_FACTOR < FILE_DEFRAGMENT.factor,
  "a start alone causes no defragmentation",
);
invariant(FILE_DEFRAGMENT.factor < FILE_BOUND.factor, "a defragmentation begins before the bound");
invariant(DISK_FULL_BYTES < DISK_RESERVE_BYTES, "the alarm leaves room for the WAL");
invariant(FREE_ENTRIES_RETAINED_MAX < FREE_ENTRIES_LOADED_MAX, "a full free list is not kept");
