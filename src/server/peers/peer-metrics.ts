// SPDX-License-Identifier: Apache-2.0

import type { Clock } from "../../base/contracts/clock.ts";
import type { Counter, Histogram, MetricRegistry } from "../telemetry/index.ts";
import { hexId } from "./headers.ts";
import type { TransportObserver } from "./transport.ts";

/** The removed members whose series stay, so that a scrape sees their last values. A further one replaces the oldest. */
const REMOVED_PEERS_MAX = 4;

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
  const sent = byteCounter(registry, "sent");
  const failed = registry.labeledCounter("etcd_network_peer_sent_failures_total");
  const received = byteCounter(registry, "received");
  const unreceived = registry.labeledCounter("etcd_network_peer_received_failures_total");
  const roundTrip = registry.labeledHistogram("etcd_network_peer_round_trip_time_seconds");
  const saved = registry.histogram("etcd_snap_db_save_total_duration_seconds");
  const snapshotsSent = snapshotMetrics(registry, "send", clock);
  const snapshotsReceived = snapshotMetrics(registry, "receive", clock, saved);
  const removed: bigint[] = [];
  return {
    sent: sent.add,
    sendFailed: (to) => failed.child(hexId(to)).inc(),
    received: received.add,
    receiveFailed: (from) => unreceived.child(hexId(from)).inc(),
    reached: (id, isReached) => {
      active.child(local, hexId(id)).set(isReached ? 1 : 0);
      if (!isReached) disconnected.child(local, hexId(id)).inc();
    },
    roundTrip: (to, milliseconds) => roundTrip.child(hexId(to)).observe(milliseconds / 1000),
    removed: (id) => {
      const oldest = removed.push(id) > REMOVED_PEERS_MAX ? removed.shift() : undefined;
      if (oldest === undefined) return;
      for (const each of [active, disconnected, failed, unreceived, roundTrip])
        each.delete(hexId(oldest));
      for (const each of [sent, received, snapshotsSent, snapshotsReceived]) each.delete(oldest);
    },
    snapshotsSent,
    snapshotsReceived,
  };
}

/** Called for each message, so it looks up a peer's counter only once. */
function byteCounter(registry: MetricRegistry, way: "sent" | "received") {
  const family = registry.labeledCounter(`etcd_network_peer_${way}_bytes_total`);
  const counters = new Map<bigint, Counter>();
  return {
    add: (peer: bigint, bytes: number): void => {
      let counter = counters.get(peer);
      if (counter === undefined) {
        counter = family.child(hexId(peer));
        counters.set(peer, counter);
      }
      counter.inc(bytes);
    },
    delete: (peer: bigint): void => {
      counters.delete(peer);
      family.delete(hexId(peer));
    },
  };
}

function snapshotMetrics(
  registry: MetricRegistry,
  way: "send" | "receive",
  clock: Clock,
  alsoTook?: Histogram,
): SnapshotObserver & { delete(peer: bigint): void } {
  const name = `etcd_network_snapshot_${way}` as const;
  const success = registry.labeledCounter(`${name}_success`);
  const failures = registry.labeledCounter(`${name}_failures`);
  const inflight = registry.labeledGauge(`${name}_inflights_total`);
  const duration = registry.labeledHistogram(`${name}_total_duration_seconds`);
  return {
    delete: (peer) => {
      for (const each of [success, failures, inflight, duration]) each.delete(hexId(peer));
    },
    began: (peer) => {
      const id = hexId(peer);
      const beganMs = clock.monotonicMs();
      const transfers = inflight.child(id);
      transfers.value++;
      return (isDone) => {
        transfers.value--;
        if (!isDone) return failures.child(id).inc();
        success.child(id).inc();
        const tookSeconds = (clock.monotonicMs() - beganMs) / 1000;
        duration.child(id).observe(tookSeconds);
        alsoTook?.observe(tookSeconds);
      };
    },
  };
}
