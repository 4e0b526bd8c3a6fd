// SPDX-License-Identifier: Apache-2.0
//
// The events, and how often a member of a busy cluster sees each in a year.

import * as calls from "./call-events.ts";
import * as cluster from "./cluster-events.ts";
import * as connections from "./connection-events.ts";
import * as recorder from "./recorder-events.ts";
import type { RouteName } from "./routes.ts";
import type { Repeater, Stage } from "./stage.ts";
import * as store from "./store-events.ts";

export interface LeakEvent {
  readonly name: string;
  readonly yearly: number;
  /** Repetitions between two samples of the first window. */
  readonly round: number;
  /** Repetitions that run concurrently. */
  readonly callers: number;
  start(stage: Stage): Promise<Repeater>;
}

const DAILY = 365;
const HOURLY = 24 * DAILY;
const WEEK_SECONDS = 7 * 86_400;
const every = (seconds: number) => (HOURLY * 3600) / seconds;

function serial(name: string, yearly: number, round: number, start: LeakEvent["start"]): LeakEvent {
  return { name, yearly, round, callers: 1, start };
}

function concurrent(
  name: string,
  yearly: number,
  round: number,
  start: (stage: Stage, route: RouteName) => Promise<Repeater>,
  routes: readonly RouteName[] = ["grpc", "json", "proxy"],
): LeakEvent[] {
  return routes.map((route) => ({
    name: `${name}-${route}`,
    yearly,
    round,
    callers: 16,
    start: (stage) => start(stage, route),
  }));
}

export const EVENTS: readonly LeakEvent[] = [
  ...concurrent("connection", every(10), 500, connections.connection, ["grpc"]),
  ...concurrent("probe", every(1), 300, connections.grpcProbe, ["grpc"]),
  ...concurrent("probe", every(1), 300, connections.httpProbe, ["json", "proxy"]),
  ...concurrent("scrape", every(15), 50, connections.scrape, ["json", "proxy"]),
  ...concurrent("tls", every(10), 100, connections.tlsConnection),
  ...concurrent("login", every(10), 100, calls.login),
  ...concurrent("request", every(0.01), 300, calls.request),
  ...concurrent("watch", every(1), 150, calls.watch),
  ...concurrent("lease", every(1), 150, calls.lease, ["grpc", "json", "proxy", "follower"]),
  ...concurrent("lock", every(10), 100, calls.lock),
  serial("compaction", every(300), 100, store.compaction),
  serial("scrub", DAILY, 10, store.scrub),
  serial("defragmentation", DAILY, 15, store.defragmentation),
  serial("snapshot", HOURLY, 6, store.snapshot),
  serial("backup", HOURLY, 6, store.backup),
  serial("segment", every(10), 30, store.segment),
  serial("upload", every(10), 30, store.upload),
  serial("bucket-down", WEEK_SECONDS / 15, 6, store.bucketDown),
  serial("comparison", every(300), 8, store.comparison),
  { ...serial("recorder-revision", every(0.01), 300, recorder.revision), callers: 16 },
  serial("recorder-renewal", every(10), 2, recorder.renewal),
  serial("recorder-reconnect", HOURLY, 15, recorder.reconnect),
  serial("recorder-snapshot", HOURLY, 4, recorder.snapshot),
  serial("election", HOURLY, 30, cluster.election),
  serial("raft-snapshot", DAILY, 2, cluster.raftSnapshot),
  serial("membership", 52, 2, cluster.membership),
  serial("aborted-join", DAILY, 20, cluster.abortedJoin),
  serial("reconnect", HOURLY, 25, cluster.reconnect),
  serial("peer-down", WEEK_SECONDS * 10, 40, cluster.peerDown),
  serial("reload", HOURLY, 30, cluster.reload),
  serial("certificate", DAILY, 5, cluster.certificate),
];
