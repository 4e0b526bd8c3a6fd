// SPDX-License-Identifier: Apache-2.0
// @module-tag release

import { expect, test } from "vitest";
import {
  type ClientView,
  differences,
  errorKind,
  type ScheduleView,
} from "../faults/pairs/differences.ts";
import { LastWrites, type Swap } from "../faults/pairs/last-writes.ts";
import { SCHEDULE_MS, scheduleOf } from "../faults/pairs/schedule.ts";

const PUTS = "etcd_mvcc_put_total of member 1";
const CHANGES = "etcd_server_leader_changes_seen_total";

function view(client: Partial<ClientView> = {}, rest: Partial<ScheduleView> = {}): ScheduleView {
  const clients = { go: { errors: [], gapsMs: { put: 1000 }, isLeaseLost: false, ...client } };
  const measured = { abandonedLeaseMs: 10_000, peerBytes: 1e6, exits: 0, quotaShare: 0.1 };
  const metrics = { seededMetrics: { [PUTS]: 5 }, totalMetrics: { [CHANGES]: 2 } };
  return {
    clients,
    hadDiskFault: false,
    stuckQueues: [],
    violations: [],
    lists: 1,
    slowMs: 1500,
    ...measured,
    ...metrics,
    ...rest,
  };
}

test.each<[string, Partial<ScheduleView>]>([
  [`${CHANGES} does not move`, { totalMetrics: { [CHANGES]: 0 } }],
  [`${CHANGES} does not move`, { totalMetrics: {} }],
  [PUTS, { seededMetrics: { [PUTS]: 6 } }],
  [PUTS, { seededMetrics: {} }],
  ["share of the quota", { quotaShare: 0.11 }],
  ["share of the quota", { quotaShare: 0.04 }],
  ["share of the quota", { quotaShare: Number.NaN }],
])("%s is a difference: %j", (what, metrics) => {
  expect(differences(view({}, metrics), view())).toMatchObject([{ what }]);
});

test("a lost lease is no difference if the reference's outage could have ended it too", () => {
  const gapsMs = { get: 8000 };
  expect(differences(view({ gapsMs, isLeaseLost: true }), view({ gapsMs }))).toEqual([]);
});

test("the watch of the Go client with all endpoints may pause as long as at the reference's worst member", () => {
  const watching = (all: number, one: number): ScheduleView => {
    const client = (watch: number) => ({ errors: [], gapsMs: { watch }, isLeaseLost: false });
    return view({}, { clients: { "go all": client(all), "go 2": client(one) } });
  };
  expect(differences(watching(6000, 6000), watching(700, 6000))).toEqual([]);
  expect(differences(watching(6000, 700), watching(700, 700))).toMatchObject([
    { what: "go all: watch outage" },
  ]);
});

test("failed proposals must be counted only if a request has timed out, without a stalled disk", () => {
  const errors = [`request: ${errorKind("request timed out")}`];
  const reference = view({ errors }, { totalMetrics: { etcd_server_proposals_failed_total: 3 } });
  expect(differences(view(), reference)).toEqual([]);
  expect(differences(view({ errors }), reference)).toHaveLength(1);
  expect(differences(view({ errors }, { hadDiskFault: true }), reference)).toEqual([]);
});

test("the share of the quota may slightly exceed that of another release, but not etcd's", () => {
  expect(differences(view({}, { quotaShare: 0.101 }), view())).toHaveLength(1);
  expect(differences(view({}, { quotaShare: 0.101 }), view(), true)).toEqual([]);
  expect(differences(view({}, { quotaShare: 0.12 }), view(), true)).toHaveLength(1);
});

test("a compacted watch is the same error for the Go client and a JSON client", () => {
  const text = "required revision has been compacted";
  expect(errorKind(`etcdserver: mvcc: ${text}`)).toBe(errorKind(text));
});

test("failed sends must be counted, unless the reference had only a few", () => {
  const failed = (count: number) =>
    view({}, { totalMetrics: { etcd_network_peer_sent_failures_total: count } });
  expect(differences(view(), failed(5))).toEqual([]);
  expect(differences(view(), failed(400))).toHaveLength(1);
});

test("a counter may move by another amount under faults, and a listed metric may differ", () => {
  const size = "etcd_mvcc_db_total_size_in_bytes of member 0";
  const metrics = { totalMetrics: { [CHANGES]: 7 }, seededMetrics: { [PUTS]: 5, [size]: 4096 } };
  expect(differences(view({}, metrics), view())).toEqual([]);
});

test.each([
  ["go: request: stalled", view({ errors: ["request: stalled"] })],
  ["go: put outage", view({ gapsMs: { put: 5001 } })],
  ["go: lost its lease", view({ isLeaseLost: true })],
  ["go: held lock is stuck", view({}, { stuckQueues: ["go: held lock"] })],
  ["an abandoned lease lasts", view({}, { abandonedLeaseMs: 20_001 })],
  ["slow under load", view({}, { slowMs: 4501 })],
  ["peer traffic", view({}, { peerBytes: 1e7 })],
  ["a member has exited", view({}, { exits: 1 })],
])("%s is a difference, unless the reference has it too", (what, worse) => {
  expect(differences(worse, view())).toMatchObject([{ what }]);
  expect(differences(worse, worse)).toEqual([]);
  expect(differences(view(), worse)).toEqual([]);
});

test("timeouts are one kind of error, and a rejection is another", () => {
  const kinds = [
    "context deadline exceeded",
    "rpc error: code = Unknown desc = etcdserver: request timed out",
    "rpc error: code = Unavailable desc = there is no connection available",
  ].map(errorKind);
  expect(kinds).toEqual([kinds[0], kinds[0], "there is no connection available"]);
});

test("a seed always gives the same schedule, whose faults begin together or overlap", () => {
  for (let seed = 1; seed <= 200; seed++) {
    const { faults } = scheduleOf(seed);
    expect(scheduleOf(seed).faults).toEqual(faults);
    const [first, second = first] = faults;
    const firstEndMs = first?.pattern === "repeating" ? SCHEDULE_MS : first?.lengthMs;
    expect(second?.startMs).toBeLessThan(firstEndMs ?? 0);
    for (const { startMs, lengthMs } of faults)
      expect(startMs + lengthMs).toBeLessThanOrEqual(SCHEDULE_MS);
  }
});

test.each([
  [1, []],
  [2, ["the key of go all has version 2 after 1 to 1 writes"]],
])("a write with %i effects gives the violations %j", async (effects, violations) => {
  let stored = { value: "", version: 0 };
  const swap: Swap = async (_, value) => {
    const previous = stored;
    stored = { value, version: previous.version + effects };
    return previous;
  };
  const check = new LastWrites(new Map([["go all", swap]]));
  check.start();
  expect(await check.finish()).toEqual(violations);
});
