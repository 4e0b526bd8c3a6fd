// SPDX-License-Identifier: Apache-2.0
/** The exports of `etcdx/embed`: members and clusters inside a Node program. */

export type { LogFields, Logger, LogLevel } from "../base/contracts/logger.ts";
export { type ClusterMember, startCluster, type TemporaryCluster } from "./embed/cluster.ts";
export { type EmbedOptions, type RunningEtcd, startEtcd } from "./embed/start-etcd.ts";
