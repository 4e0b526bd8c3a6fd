// SPDX-License-Identifier: Apache-2.0

import { Member, StatusResponse } from "../../../src/api/gen/etcdserverpb.ts";
import { ClusterState, type Metrics } from "../../../src/doctor/facts/index.ts";
import { parseMetrics } from "../../../src/doctor/facts/metrics.ts";

/** In local time, so that the screen is the same in every time zone. */
export const START_MS = new Date(2026, 0, 2, 16, 4, 11).getTime();
export const NOW_MS = START_MS + 120_000;
const GB = 1_000_000_000;

/** The ID of a member by its number, which is also in its name. */
export const idOf = (member: number): bigint => BigInt(member) * 0x2c52_1f9d_30a6_4b17n;

/** An alarm as a status tells it. */
export const alarm = (member: number, name: string): string =>
  `memberID:${idOf(member)} alarm:${name} `;

/** The status of a member of the sample while member `leader` leads. */
export function status(member: number, leader: number, more: Partial<StatusResponse> = {}) {
  return StatusResponse.create({
    header: { clusterId: 1n, memberId: idOf(member), revision: 12_845_551, raftTerm: leader + 1 },
    version: "3.7.3",
    dbSize: 2.1 * GB,
    dbSizeInUse: 2.0 * GB,
    dbSizeQuota: 8 * GB,
    leader: idOf(leader),
    raftIndex: 13_000_000,
    raftAppliedIndex: 13_000_000,
    raftTerm: leader + 1,
    ...more,
  });
}

const BOUNDS = [0.004, 0.008, 0.016, 0.032, 0.064];

/** A member's counters since its start. */
class Counters {
  #puts = 0;
  #reads = 0;
  readonly #putsWithin = BOUNDS.map(() => 0);
  readonly #syncsWithin = BOUNDS.map(() => 0);

  /** Counts requests and syncs whose durations fall below the bounds at these positions. */
  work(puts: number, reads: number, putBound: number, syncBound: number): void {
    this.#puts += puts;
    this.#reads += reads;
    for (const at of BOUNDS.keys()) {
      if (at >= putBound) this.#putsWithin[at] = (this.#putsWithin[at] ?? 0) + puts;
      if (at >= syncBound) this.#syncsWithin[at] = (this.#syncsWithin[at] ?? 0) + puts;
    }
  }

  metrics(peers: readonly number[] = []): Metrics {
    const buckets = (name: string, counts: readonly number[]): string =>
      BOUNDS.map((bound, at) => `${name}le="${bound}"} ${counts[at]}\n`).join("");
    const puts = 'etcd_server_request_duration_seconds_bucket{success="true",type="Put",';
    return parseMetrics(
      `etcd_mvcc_put_total ${this.#puts}\netcd_mvcc_range_total ${this.#reads}\n` +
        peers
          .map((id) => `etcd_network_active_peers{Local="1",Remote="${idOf(id).toString(16)}"} 1\n`)
          .join("") +
        buckets(puts, this.#putsWithin) +
        buckets("etcd_disk_wal_fsync_duration_seconds_bucket{", this.#syncsWithin),
    );
  }
}

/** Metrics of an idle member that is connected to these peers. */
export function idleMetrics(peers: readonly number[]): Metrics {
  return new Counters().metrics(peers);
}

export function members(count = 3): Member[] {
  return Array.from({ length: count }, (_, at) =>
    Member.create({
      ID: idOf(at + 1),
      name: `n${at + 1}`,
      clientURLs: [`http://10.0.0.${at + 1}:2379`],
      peerURLs: [`http://10.0.0.${at + 1}:2380`],
    }),
  );
}

const READINGS = 120;
const READING_MS = 5000;

/** Three healthy members after ten minutes of varying load. */
export function wellCluster(): ClusterState {
  const state = new ClusterState(START_MS);
  state.list(members(), START_MS);
  const counters = new Counters();
  for (let reading = 0; reading < READINGS; reading++) {
    const atMs = START_MS - (READINGS - reading) * READING_MS;
    const load =
      1 + (Math.sin(reading / 9) + Math.sin(reading / 4) / 2 + Math.sin(reading * 5) / 5) / 2;
    const puts = Math.round(5200 * load);
    const isSlow = reading % 23 === 7;
    counters.work(
      puts,
      Math.round(puts * (2.2 + Math.sin(reading / 6))),
      isSlow ? 4 : load > 1.4 ? 3 : load > 0.7 ? 2 : 1,
      isSlow ? 3 : reading % 9 === 4 || load > 1.5 ? 2 : 1,
    );
    for (const member of [1, 2, 3]) {
      state.answered(idOf(member), status(member, 2), member * 0.9, atMs);
      state.measured(idOf(member), counters.metrics(), atMs);
    }
    state.history.add(state.members, state.revision, atMs);
  }
  state.settle(START_MS);
  return state;
}

/**
 * After two members got a new version, and one of them a small quota by mistake, the leader does
 * not answer.
 */
export function degradedCluster(): ClusterState {
  const state = wellCluster();
  const upgraded = (member: number, leader: number, errors: string[] = []): StatusResponse => {
    const dbSizeQuota = (member === 1 ? 2.1 : 8) * GB;
    return status(member, leader, { version: "3.7.4", dbSizeQuota, errors });
  };
  for (const [member, atMs] of [
    [3, START_MS + 19_000],
    [1, START_MS + 51_000],
  ] as const) {
    state.failed(idOf(member), "connection refused", atMs);
    state.settle(atMs);
    state.answered(idOf(member), upgraded(member, 2), 1, atMs + 8000);
    state.settle(atMs + 8000);
  }
  state.failed(idOf(2), "connection refused", START_MS + 108_000);
  state.clusterId = 1n;
  const ids = {
    advertiser: undefined,
    failure: undefined,
    behind: undefined,
    clusterId: "1",
    memberId: idOf(3).toString(16),
    leader: undefined,
  };
  state.endpoints = [{ url: "10.0.0.3:2379", isGiven: true, problem: "", ...ids }];
  const errors = [alarm(1, "NOSPACE")];
  state.answered(idOf(1), upgraded(1, 3, errors), 0.8, NOW_MS);
  state.answered(idOf(3), upgraded(3, 3, errors), 1.1, NOW_MS);
  state.settle(START_MS + 109_000);
  return state;
}
