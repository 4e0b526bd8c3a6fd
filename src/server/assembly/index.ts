// SPDX-License-Identifier: Apache-2.0
/**
 * A member inside a Node program: `startEtcd` takes a configuration, a logger and, for tests, a
 * disk, clock and timers, and returns a running member.
 *
 * This folder puts a member together and decides nothing: `base.ts` builds the engines and their
 * loop, `assembly.ts` adds links to other members and services, `member-run.ts` has the order of
 * start and stop. `metrics/` and `logs/` translate what happens into etcd's metrics and log lines.
 *
 * Start: ports, data directory and its lock, store and log, engines, links; then the member joins
 * raft, publishes its name, and only then serves clients.
 * Stop: a leader hands over; new connections are rejected, calls in flight complete, then loop, store,
 * log, lock and ports are closed in this order.
 *
 * Invariants: everything that a start takes adds a step to `Cleanup`, which undoes it once; a
 * member that cannot continue cuts its connections immediately.
 *
 * Not here: commands and signals (`commands/server`), configuration (`server/config`).
 */

export type { Load } from "../jobs/index.ts";
export { certificateFindings } from "./certificate-findings.ts";
export { type RunningEtcd, startEtcd, systemPlatform } from "./etcd.ts";
export { memoryBudget } from "./memory-budget.ts";
export { isMigration, migrationFindings, type PreflightFinding } from "./migration-preflight.ts";
export { exposureProblem } from "./observer/exposure.ts";
export { configuredPeerClient } from "./ports.ts";
export { startProblems } from "./start-problems.ts";
