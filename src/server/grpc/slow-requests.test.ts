// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { PutRequest, RangeRequest } from "../../api/gen/etcdserverpb.ts";
import type { ApplyResult, Request } from "../../core/apply/index.ts";
import { TurnTimes } from "../replica/index.ts";
import { SlowRequests } from "./slow-requests.ts";

const key = Buffer.from("foo");
const range: Request = { kind: "range", range: RangeRequest.create({ key }) };
const put: Request = { kind: "put", put: PutRequest.create({ key, value: Buffer.from("bar") }) };
const rangeResult: ApplyResult = {
  kind: "range",
  kvs: [],
  pairs: 0,
  projection: "full",
  more: false,
  count: 7,
  revision: 2,
};
const putResult: ApplyResult = { kind: "put", revision: 2, previous: undefined };

function warnings(options: { requestMs: number; applyMs: number }) {
  const lines: [string, unknown][] = [];
  const clock = { monotonicMs: () => 150, unixMs: () => 1_000_150 };
  const logger = {
    enabled: () => true,
    log: (_level: string, _caller: string, message: string, fields?: object) => {
      lines.push([message, fields]);
    },
  };
  const observed: [string, boolean, number][] = [];
  const observeRead = (...times: [string, boolean, number]): number => observed.push(times);
  const turns = new TurnTimes();
  const turn = turns.upcoming;
  turns.begin(10);
  turns.appending();
  turns.appended(145);
  turns.answersMs = 147;
  const role = (): "alone" => "alone";
  const observers = { observeRead, observeRange: () => {} };
  const slow = new SlowRequests({ clock, logger, turns, role, ...observers, ...options });
  const times = (startedMs: number) => ({ startedMs, turn, reachedMs: Number.NaN });
  const finish = (request: Request, result: ApplyResult): void => {
    const type = request.kind === "put" ? undefined : "Range";
    if (!slow.isSlow(type, result.kind !== "error", 0)) return;
    const path = "/etcdserverpb.KV/Any";
    const peerAddress = "127.0.0.1:1";
    const sizes = { requestBytes: 10, responseBytes: 27 };
    slow.warn({ path, peerAddress, times: times(0), request, result, ...sizes });
  };
  return { lines, observed, slow, finish, times };
}

test("a request that took too long is told with what it asked for", () => {
  const { lines, finish } = warnings({ requestMs: 100, applyMs: 1000 });
  finish(put, putResult);
  const fields = {
    "start time": "1970-01-01T00:16:40.000Z",
    "time spent": "150ms",
    remote: "127.0.0.1:1",
    "response type": "/etcdserverpb.KV/Any",
    "request count": 1,
    "request size": 10,
    "response count": 0,
    "response size": 27,
    "request content": 'key:"foo" value_size:3 ',
    stages: "queue 10ms, log 135ms, apply 2ms, answer 3ms",
    cause: "the disk was slow to store it: check etcd_disk_wal_fsync_duration_seconds",
  };
  expect(lines).toEqual([["request stats", fields]]);
});

test("a slow read that goes through no log counts as an apply, a write does not", () => {
  const { lines, finish } = warnings({ requestMs: 1000, applyMs: 100 });
  finish(put, putResult);
  finish(range, rangeResult);
  const fields = {
    took: "150ms",
    "expected-duration": "100ms",
    prefix: "read-only range ",
    request: 'key:"foo"',
    response: "range_response_count:0 size:27",
    stages: "queue 10ms, read index 137ms, apply 3ms",
    cause: expect.stringContaining("the leader was slow to confirm its leadership"),
  };
  expect(lines).toEqual([["apply request took too long", fields]]);
});

test("what is fast is not told", () => {
  const { lines, slow, finish, times } = warnings({ requestMs: 200, applyMs: 200 });
  finish(range, rangeResult);
  slow.warnOther("/etcdserverpb.Lease/LeaseGrant", "127.0.0.1:1", times(0));
  expect(lines).toEqual([]);
});

test("of calls to other services only the time is told", () => {
  const { lines, slow, times } = warnings({ requestMs: 100, applyMs: 100 });
  slow.warnOther("/etcdserverpb.Lease/LeaseGrant", "127.0.0.1:1", times(0));
  const unknown = { "request count": -1, "response size": -1, "request content": "" };
  expect(lines).toEqual([["request stats", expect.objectContaining(unknown)]]);
});

test("metrics hear of every read here: they hear of writes from the log", () => {
  const { observed, finish } = warnings({ requestMs: 1000, applyMs: 1000 });
  finish(put, putResult);
  finish(range, { kind: "error", error: "compacted" });
  expect(observed).toEqual([["Range", false, 150]]);
});

test.each([
  ["/etcdserverpb.Auth/Authenticate", "lower --bcrypt-cost"],
  ["/etcdserverpb.Maintenance/HashKV", "the whole store"],
  ["/v3lockpb.Lock/Lock", "another client held the lock"],
  ["/etcdserverpb.Cluster/MemberList", "a member was slow to respond"],
])("why %s took long is not told as if it were a read of keys", (path, text) => {
  const { lines, slow, times } = warnings({ requestMs: 100, applyMs: 100 });
  slow.warnOther(path, "127.0.0.1:1", times(0));
  expect(lines).toEqual([
    ["request stats", expect.objectContaining({ cause: expect.stringContaining(text) })],
  ]);
});
