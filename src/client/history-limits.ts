// SPDX-License-Identifier: Apache-2.0
//
// What our own commands may ask of upstream etcd without stalling its writes (ADR 85).

/**
 * The most revisions by which a watch may start in the past. For each 1,000 revisions that etcd sends to
 * such a watch, it reads all later ones again, under the lock that writes need.
 */
export const WATCH_BACKLOG_MAX = 10_000;

/** The deadline of a watch. Without one, a suspended client has a long backlog when it resumes. */
export const WATCH_DEADLINE_MS = 20_000;

const SNAPSHOT_BASE_MS = 10_000;
const SNAPSHOT_BYTES_PER_MS_MIN = 10_000;

/**
 * The time that a snapshot of a database may take. While a client does not read its snapshot, a
 * defragmentation of the member waits, and all requests wait for the defragmentation.
 */
export function snapshotTimeoutMs(dbSize: number): number {
  return SNAPSHOT_BASE_MS + Math.ceil(dbSize / SNAPSHOT_BYTES_PER_MS_MIN);
}
