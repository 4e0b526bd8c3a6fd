// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Counter, Histogram, MetricRegistry } from "../observe/index.ts";
import { hexId } from "./headers.ts";
import type { TransportObserver } from "./transport.ts";

/** Counts the states that go one way, for each peer. */
export interface SnapshotObserver {
  /** A snapshot transfer starts; the returned function records its result. */
  began(peer: bigint): (isDone: boolean) => void;
}

export interface PeerObserver extends TransportObserver {
  readonly snapshotsSent: SnapshotObserver;
  readonly snapshotsReceived: SnapshotObserver;
}

/** Counts what goes to each peer and comes from it. */
export function peerMetrics(registry: MetricRegistry, own: bigint, clock: Clock): PeerObserver {
  const local = hexId(own);
  const active = registry.labeledGauge("etcd_network_active_peers");
  const disconnected = registry.labeledCounter("etcd_network_disconnected_peers_total");
  const sent = registry.labeledCounter("etcd_network_peer_sent_bytes_total");
  const failed = registry.labeledCounter("etcd_network_peer_sent_failures_total");
  const received = registry.labeledCounter("etcd_network_peer_received_bytes_total");
  const unreceived = registry.labeledCounter("etcd_network_peer_received_failures_total");
  const roundTrip = registry.labeledHistogram("etcd_network_peer_round_trip_time_seconds");
  const saved = registry.histogram("etcd_snap_db_save_total_duration_seconds");
  return {
    sent: byteCounter((id) => sent.child(id)),
    sendFailed: (to) => failed.child(hexId(to)).inc(),
    received: byteCounter((id) => received.child(id)),
    receiveFailed: (from) => unreceived.child(hexId(from)).inc(),
    reached: (id, isReached) => {
      active.child(local, hexId(id)).set(isReached ? 1 : 0);
      if (!isReached) disconnected.child(local, hexId(id)).inc();
    },
    roundTrip: (to, milliseconds) => roundTrip.child(hexId(to)).observe(milliseconds / 1000),
    snapshotsSent: snapshotMetrics(registry, "send", clock),
    snapshotsReceived: snapshotMetrics(registry, "receive", clock, saved),
  };
}

/** Called for each message, so it looks up a peer's counter only once. */
function byteCounter(childOf: (id: string) => Counter): (peer: bigint, bytes: number) => void {
  const counters = new Map<bigint, Counter>();
  return (peer, bytes) => {
    let counter = counters.get(peer);
    if (counter === undefined) {
      counter = childOf(hexId(peer));
      counters.set(peer, counter);
    }
    counter.inc(bytes);
  };
}

function snapshotMetrics(
  registry: MetricRegistry,
  way: "send" | "receive",
  clock: Clock,
  alsoTook?: Histogram,
): SnapshotObserver {
  const name = `etcd_network_snapshot_${way}` as const;
  const success = registry.labeledCounter(`${name}_success`);
  const failures = registry.labeledCounter(`${name}_failures`);
  const inflight = registry.labeledGauge(`${name}_inflights_total`);
  const duration = registry.labeledHistogram(`${name}_total_duration_seconds`);
  return {
    began: (peer) => {
      const id = hexId(peer);
      const beganMs = clock.monotonicMs();
      inflight.child(id).value++;
      return (isDone) => {
        inflight.child(id).value--;
        if (!isDone) return failures.child(id).inc();
        success.child(id).inc();
        const tookSeconds = (clock.monotonicMs() - beganMs) / 1000;
        duration.child(id).observe(tookSeconds);
        alsoTook?.observe(tookSeconds);
      };
    },
  };
}
