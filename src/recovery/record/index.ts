// SPDX-License-Identifier: Apache-2.0

/**
 * `etcdx backup`: records a cluster as a client (ADR 84).
 *
 * `Feed` watches all keys at one member, and `ChangeLog` writes each revision to a WAL of its own. A
 * backup is a member's snapshot, which gets the position of its revision in that WAL. `Recording` gives
 * both to the `BackupJobs` of a server, and `Recorder` starts a new recording if the cluster is replaced.
 *
 * Invariants:
 * 1. Nothing is written to the cluster; only logins reach its Raft log.
 * 2. Every call, including the watch, has a deadline that the member enforces.
 * 3. No watch starts more than `WATCH_BACKLOG_MAX` revisions back.
 * 4. Revisions are consecutive, or the archive has a gap.
 * 5. No file is ahead of the synced WAL.
 * 6. A restore has the cluster's keys, values, revisions, versions and lease IDs, or fails.
 * 7. After a gap, a backup joins the timeline only if its snapshot shows the same history.
 *
 * Not here: the entries (`core/archive/recorded-log.ts`), the files (`recovery/save`), and flags and
 * signals (`commands/backup`).
 */
export { connect, type Source } from "./connect.ts";
export { CHECK_MS, HEALTHY_LAG_MS } from "./limits.ts";
export { Recorder } from "./recorder.ts";
