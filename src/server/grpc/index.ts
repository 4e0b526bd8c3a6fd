// SPDX-License-Identifier: Apache-2.0
/**
 * The gRPC services: they validate requests, pass writes to the replica, read the store, and return
 * responses and errors like etcd 3.7.4.
 *
 * Invariants:
 * - Every call passes the `Gate` first, which denies what `auth-requirement.ts` does not allow.
 * - Nothing invalid is proposed. A write is acknowledged once it is applied, a linearizable read once
 *   the member has proved that its state is current.
 * - A call that has ended is released, and costs no further work.
 *
 * Not here: HTTP/2 (`server/h2`), effects of requests (`core/apply`), users and roles
 * (`core/auth`).
 */
export { Access } from "./access.ts";
export { ActivityService } from "./activity/activity-service.ts";
export { AuthService } from "./auth.ts";
export { ClusterService } from "./cluster.ts";
export { alarmTypeName } from "./describe-alarm.ts";
export { electionMethods, electionStreams } from "./election.ts";
export { callTypes, collectEndpointMetrics } from "./endpoint-metrics.ts";
export { refusalStatus } from "./error-status.ts";
export { Gate } from "./gate.ts";
export { HashJobs } from "./hash-jobs.ts";
export { healthMethods, healthStreams } from "./health-service.ts";
export { timed } from "./interceptors.ts";
export { KvService } from "./kv.ts";
export type { LeaderLeases, LeaseAnswer } from "./leader-leases.ts";
export { LeaseService, leaseTimeToLive } from "./lease.ts";
export { LeaseKeepAliveService } from "./lease-keep-alive.ts";
export { LeaseRenewals } from "./lease-renewals.ts";
export { lockMethods } from "./lock.ts";
export { MaintenanceService } from "./maintenance.ts";
export { MemberChanges, type MembersOutcome } from "./member-changes.ts";
export { RangeStreamService } from "./range-stream-service.ts";
export { RangeWorker } from "./range-worker.ts";
export { type Methods, unary } from "./service.ts";
export { type ReadType, SlowRequests } from "./slow-requests.ts";
export { type DatabaseStream, SnapshotService } from "./snapshot.ts";
export { SpaceCheck } from "./space-check.ts";
export type { MaintenanceTimes, Storage } from "./storage.ts";
export { type StreamObserver, WatchService } from "./watch.ts";
