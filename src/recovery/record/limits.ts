// SPDX-License-Identifier: Apache-2.0

const MIB = 1024 * 1024;

/** The deadline of a unary call. */
export const CALL_MS = 5000;
/** The time between two linearizable reads. It must stay below `LATE_MS`, or all times count as inexact. */
export const CHECK_MS = 1000;
/** Once one member has responded, the others get this long, since a follower is preferred. */
export const FOLLOWER_MS = 300;
/** The pause before a new connection doubles between these limits. */
export const RECONNECT_MS_MIN = 250;
export const RECONNECT_MS_MAX = 5000;
/** A problem that lasts is logged again at this interval. */
export const REPEAT_MS = 60_000;
/** `/health` fails once the restorable time is this much older than `--archive-interval`. */
export const HEALTHY_LAG_MS = 15_000;

/** A larger response of the watch leaves a gap, unless `--max-recv-bytes` allows it. */
export const RESPONSE_BYTES_MAX = 128 * MIB;
/** From this many events on, a revision keeps only their bytes. */
export const DECODED_EVENTS_MAX = 1000;
/** Of events that wait for the TTLs of their leases. Beyond it, the watch is not read. */
export const PENDING_BYTES_MAX = 4 * MIB;
/** etcd reads a backlog once for each 1,000 revisions. No call tells its bytes, but the database's size bounds them. */
export const LARGE_BACKLOG = { revisions: 1000, dbSize: 32 * MIB };
/** After so many watches that have expired without delivering the next revision, it is skipped. */
export const STALLED_WATCHES_MAX = 2;

/** Cached TTLs; beyond that, all are dropped. */
export const LEASES_MAX = 100_000;
export const LEASE_LOOKUPS_MAX = 16;
/** The TTLs in seconds of a lease that has ended before its lookup, and of one whose lookup has failed. */
export const ENDED_TTL = 60;
export const UNKNOWN_TTL = 3600;

/** A revision with more events has no note, and so its segment has no change digest. */
export const NOTED_EVENTS_MAX = 10_000;
/** The objects whose next write of the status is recognized without a read. */
export const HASHED_OBJECTS = 200_000;
/** Reads of previous pairs delay the recording, so a batch has only this long, which is below `LATE_MS`. */
export const PREVIOUS_LOOKUPS = { ms: 1000, concurrent: 16 };
/**
 * Notes with values cost reads and space, and pay only where they let a reader skip other writes. So they take
 * their bytes from a budget, which grows by a share of the routine writes.
 */
export const NOTE_BUDGET = { bytesMax: 64 * MIB, routineShare: 0.25, bytesPerEvent: 1024 };

/** The time between two reads of a member's metrics, and after one that has failed. */
export const AUTH_REVISION_MS = 10_000;
export const AUTH_REVISION_RETRY_MS = 300_000;

export const SYNC_MS = 250;
/** The WAL that a start has to read. */
export const RESUME_BYTES_MAX = 16 * MIB;
/** Files of 64 MB. What the archive lacks when its file is purged becomes a gap. */
export const WAL_FILES_MAX = 5;

/** With the sample of a snapshot, their file must stay below the 64 KiB of a small file. */
export const RECENT_WITNESSES_MAX = 1024;
/** A kill loses the witnesses of this time. */
export const WITNESS_SAVE_MS = 10_000;

/** A member takes its snapshot when it is asked, so the snapshot's revision is among the next ones. */
export const TRACKED_REVISIONS_MAX = 100_000;
/** How long a snapshot waits until the watch has reached its revision. */
export const PLACE_MS_MAX = 30_000;
export const CHUNK_BYTES = 256 * 1024;
/** The young generation of the snapshot's thread. A small one frees the received buffers sooner. */
export const NURSERY_MIB = 1;
/** Backups after gaps get growing pauses, until there has been no gap for this long. */
export const CALM_MS = 600_000;
