// SPDX-License-Identifier: Apache-2.0

export { readAuthFacts, readIsAuthEnabled } from "./auth-facts.ts";
/** Polls a cluster, and records what it responds, for `etcdx top` and `etcdx doctor` (ADR 61). */
export { type ClusterLoad, type Rate, readClusterLoad, type SlowAtMember } from "./cluster-load.ts";
export { ClusterState } from "./cluster-state.ts";
export { differ, isSameRange, type Reading, readHashes } from "./divergence.ts";
export type { Weight } from "./event-log.ts";
export type { Figures } from "./history.ts";
export {
  countedBytes,
  errorsIn,
  fileBytesOf,
  isObserver,
  type MemberAccess,
  type MemberState,
  quotaOf,
  roleOf,
} from "./member-state.ts";
export { type Metrics, parseMetrics, slowestWithin } from "./metrics.ts";
export { MetricsReader } from "./metrics-reader.ts";
export { Poll } from "./poll.ts";
