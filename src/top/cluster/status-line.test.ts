// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import {
  alarm,
  idleMetrics,
  idOf,
  members,
  START_MS,
  status,
} from "../../../test/integration/top/sample-cluster.ts";
import { Member } from "../../api/gen/etcdserverpb.ts";
import { response } from "../../doctor/diagnosis/testing/sample-facts.ts";
import { ClusterState, type Metrics } from "../../doctor/facts/index.ts";
import { parseMetrics } from "../../doctor/facts/metrics.ts";
import { clusterJson } from "./cluster-json.ts";
import { memberDetails } from "./member-details.ts";
import { statusLine } from "./status-line.ts";

function stateOf(count = 3): ClusterState {
  const state = new ClusterState(START_MS);
  state.list(members(count), START_MS);
  return state;
}

/** A round in which only the given members answer and see the leader. */
function round(state: ClusterState, answering: readonly number[], leader: number, atMs = START_MS) {
  for (let member = 1; member <= state.members.length; member++) {
    if (answering.includes(member)) {
      state.answered(idOf(member), status(member, leader), 1, atMs);
    } else state.failed(idOf(member), "connection refused", atMs);
  }
  state.settle(atMs);
  return statusLine(state);
}

function eventsOf(state: ClusterState): string[] {
  return state.events.last(100).map(({ text }) => text);
}

test("a cluster is well, degraded, or without a quorum", () => {
  const state = stateOf();
  expect(statusLine(state).word).toBe("ASKING");
  expect(round(state, [1, 2, 3], 1)).toEqual({
    word: "HEALTHY",
    text: "3/3 up, tolerates 1 failure",
  });
  expect(round(state, [2, 3], 3)).toEqual({
    word: "DEGRADED",
    text: "2/3 up, tolerates 0 failures",
  });
  expect(round(state, [3], 0)).toEqual({
    word: "NO QUORUM",
    text: "1/3 up, 2 are needed",
  });
  expect(round(state, [1, 2, 3], 2).word).toBe("HEALTHY");
  expect(eventsOf(state)).toEqual([
    "n1 is the leader",
    "n1 does not respond: connection refused (? for help)",
    "n3 is the leader, was n1",
    "n2 does not respond: connection refused (? for help)",
    "no leader",
    "n1 answers again",
    "n2 answers again",
    "n2 is the leader, was n3",
  ]);
});

test("an alarm is told of the member that has it, and when it is over", () => {
  const state = stateOf();
  round(state, [1, 2, 3], 1);
  state.answered(idOf(1), status(1, 1, { errors: [alarm(2, "NOSPACE")] }), 1, START_MS);
  state.settle(START_MS);
  expect(statusLine(state)).toMatchObject({ word: "DEGRADED", text: /alarm NOSPACE/ });
  expect(state.alarmsOf(idOf(2))).toEqual(["NOSPACE"]);
  expect(state.alarmsOf(idOf(1))).toEqual([]);
  round(state, [1, 2, 3], 1);
  expect(eventsOf(state).slice(1)).toEqual([
    "n2 alarm NOSPACE: free space (? for help)",
    "n2 alarm NOSPACE is over",
  ]);
});

test("a quota and a disk that fill up are told while there is time, once", () => {
  const state = stateOf();
  const disk = { usedBytes: 96, limitBytes: 100 };
  for (let reading = 0; reading < 2; reading++) {
    state.answered(
      idOf(1),
      status(1, 1, { dbSize: 83, dbSizeInUse: 83, dbSizeQuota: 100 }),
      1,
      START_MS,
    );
    state.measured(idOf(1), { ...idleMetrics([]), disk }, START_MS);
    state.settle(START_MS);
  }
  expect(eventsOf(state).slice(1)).toEqual([
    "n1 has nearly used up its quota",
    "n1 has a nearly full disk",
  ]);
});

test("a member that was added and not started is told as such, and costs a spare one", () => {
  const state = stateOf();
  round(state, [1, 2, 3], 1);
  const added = Member.create({ ID: 4n, peerURLs: ["http://10.0.0.4:2380"] });
  state.list([...members(), added], START_MS);
  expect(round(state, [1, 2, 3], 1)).toEqual({
    word: "DEGRADED",
    text: "10.0.0.4:2380 has not started, tolerates 0 failures",
  });
  state.list(members(4), START_MS);
  expect(round(state, [1, 2, 3, 4], 1).word).toBe("HEALTHY");
});

test("members that answer only users are not down", () => {
  const state = stateOf();
  round(state, [1, 2, 3], 1);
  const text = "authentication is enabled: log in";
  state.refused(text);
  state.settle(START_MS);
  expect(statusLine(state)).toEqual({ word: "UNKNOWN", text });
  // One that cannot judge the login does not hide what the others tell.
  state.refused(text);
  expect(round(state, [1, 2, 3], 1).word).toBe("HEALTHY");
  state.refused(text);
  state.settle(START_MS);
  expect(round(state, [], 1).word).toBe("NO QUORUM");
  expect(round(state, [1, 2, 3], 1).word).toBe("HEALTHY");
});

test("clocks that differ are told once", () => {
  const state = stateOf();
  const aheadMs = [0, -400, 300_000];
  const measure = (): void => {
    for (const [at, clockAheadMs] of aheadMs.entries()) {
      state.measured(idOf(at + 1), { ...idleMetrics([]), clockAheadMs }, START_MS);
    }
    round(state, [1, 2, 3], 1);
  };
  measure();
  measure();
  aheadMs[2] = 500;
  measure();
  expect(eventsOf(state).slice(1)).toEqual(["n3 has a wrong clock"]);
});

test("a member that only the others reach is not down", () => {
  const state = stateOf();
  state.answered(idOf(1), status(1, 1), 1, START_MS);
  state.measured(idOf(1), idleMetrics([2]), START_MS);
  expect(round(state, [1], 1)).toEqual({
    word: "DEGRADED",
    text: "2/3 up (1 unreachable from here), tolerates 0 failures",
  });
  expect(state.members.map(({ presence }) => presence)).toEqual(["up", "unreachable", "down"]);
});

test("where nobody tells of the others, those that never answered are not down", () => {
  expect(round(stateOf(), [1], 1).word).toBe("HEALTHY");
  expect(round(stateOf(), [1], 0).word).toBe("NO QUORUM");
});

test("without metrics, a member whose given endpoint fails is down", () => {
  const state = stateOf();
  state.failed(idOf(3), "connection refused", START_MS, true);
  expect(round(state, [1, 2], 1).word).toBe("DEGRADED");
});

test.each([3, 5])("a member of %i that hangs at its given endpoint is no spare one", (count) => {
  const state = stateOf(count);
  state.measured(idOf(1), idleMetrics([2, 3, 4]), START_MS);
  const silence = { problem: "timed out", failure: "timeout", memberId: undefined } as const;
  state.endpoints = [response(idOf(3).toString(16), silence)];
  const { word, text } = round(state, [1, 2, 4], 1);
  expect(`${word} ${text}`).toMatch(
    /^DEGRADED .* \(1 unreachable from here\), n3 does not respond$/,
  );
});

test("a finding that affects clients makes the cluster degraded, and a warning does not", () => {
  const lineWith = (metrics: Partial<Metrics>) => {
    const state = stateOf(1);
    state.measured(idOf(1), { ...idleMetrics([]), ...metrics }, START_MS);
    const { word, text } = round(state, [1], 1);
    return `${word}${text.slice(text.indexOf(","))}`;
  };
  const prefix = (usedBytes: number) => ({
    prefixes: [{ prefix: "/a/", usedBytes, limitBytes: 10 }],
  });
  expect(lineWith(prefix(9))).toBe("HEALTHY, tolerates 0 failures");
  expect(lineWith(prefix(10))).toBe("DEGRADED, n1 has used up the quota of /a/, so puts can fail");
  expect(lineWith({ stallMs: 2000 })).toBe("DEGRADED, the disk is stalled on n1");
  expect(lineWith({ isEtcdx: true, isBackupFailing: true })).toBe("DEGRADED, backups fail on n1");
  expect(lineWith({ isEtcdx: true, corruptFile: "db" })).toBe(
    "HEALTHY, tolerates 0 failures, corruption was found on n1",
  );
});

test("diverged members are named once and first, also beside their alarm", () => {
  const state = stateOf();
  round(state, [1, 2, 3], 1);
  state.compared({ diverged: ["n3"], problem: "" }, START_MS);
  state.answered(idOf(1), status(1, 1, { errors: [alarm(3, "CORRUPT")] }), 1, START_MS);
  state.settle(START_MS);
  expect(statusLine(state)).toEqual({ word: "DEGRADED", text: "data has diverged on n3" });
});

test("a member without a leader degrades the cluster, unless it is a learner", () => {
  const wordWith = (isLearner: boolean) => {
    const state = new ClusterState(START_MS);
    const listed = members(4).map((one, at) => ({ ...one, isLearner: isLearner && at === 3 }));
    state.list(listed, START_MS);
    round(state, [1, 2, 3], 1);
    state.answered(idOf(4), status(4, 0), 1, START_MS);
    state.settle(START_MS);
    return statusLine(state).word;
  };
  expect([wordWith(false), wordWith(true)]).toEqual(["DEGRADED", "HEALTHY"]);
});

test("members come, change and go", () => {
  const state = stateOf(2);
  const [first, second, third] = members(3);
  if (first === undefined || second === undefined || third === undefined) throw new Error("three");
  state.list([first, second, { ...third, isLearner: true }], START_MS);
  state.list([first, third], START_MS);
  expect(eventsOf(state)).toEqual([
    "n3 is a new member",
    "n3 votes now, was a learner",
    "n2 is no longer a member",
  ]);
});

test("what a server tells stays text", () => {
  const state = new ClusterState(START_MS);
  const [member] = members(1);
  if (member === undefined) throw new Error("one");
  state.list([{ ...member, name: "a\x1b[31m\u202eb\n" }], START_MS);
  expect(state.members[0]?.name).toBe("a\\x1b[31m\\u202eb\\n");
});

test.each([
  [1, "DEGRADED", "unreachable"],
  [0, "HEALTHY", null],
])("with the redirect gauge at %i, the cluster is %s", (value, word, redirectReason) => {
  const state = stateOf();
  const page = `etcdx_redirecting_clients{reason="stalled"} 0\netcdx_redirecting_clients{reason="unreachable"} ${value}`;
  round(state, [1, 2, 3], 1);
  state.measured(idOf(3), parseMetrics(page), START_MS);
  expect(statusLine(state).word).toBe(word);
  expect(clusterJson(state)).toMatchObject({ members: [{}, {}, { redirectReason }] });
  const details = JSON.stringify(
    state.members.map((each) => memberDetails(each, state, START_MS, 80)),
  );
  expect(details.includes("redirected: the leader does not receive its messages")).toBe(
    value === 1,
  );
});
