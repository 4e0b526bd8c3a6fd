// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { type ServingState, type Symptoms, servingState } from "./serving-state.ts";

const HEALTHY: Symptoms = {
  isDispensable: true,
  hasLeader: true,
  unconfirmedMs: 100,
  aloneMs: 100,
  report: "none",
  reportMs: 0,
  diskMs: 0,
  usualDiskMs: 0,
  recoveredMs: Number.POSITIVE_INFINITY,
  quorumWaitMs: 0,
};

test.each<[string, ServingState, Partial<Symptoms>, ServingState]>([
  ["a late heartbeat", "serving", { unconfirmedMs: 200 }, "serving"],
  ["three missed heartbeats", "serving", { unconfirmedMs: 300 }, "waiting"],
  ["no leader", "serving", { hasLeader: false }, "waiting"],
  ["a long election", "waiting", { unconfirmedMs: 9000, aloneMs: 2100 }, "waiting"],
  ["no election", "waiting", { unconfirmedMs: 2200, aloneMs: 2200 }, "isolated"],
  ["contact, but no leader yet", "isolated", { hasLeader: false }, "isolated"],
  ["a link that heals one way", "isolated", { report: "unreachable" }, "isolated"],
  ["a member that must catch up", "isolated", { report: "lagging" }, "isolated"],
  ["a healed link", "isolated", {}, "serving"],
  ["a short report", "serving", { report: "unreachable", reportMs: 600 }, "waiting"],
  ["a lasting report", "waiting", { report: "unreachable", reportMs: 700 }, "unreachable"],
  ["a leader without a quorum", "waiting", { report: "no-quorum", reportMs: 5000 }, "waiting"],
  ["a short lag", "serving", { report: "lagging", reportMs: 600 }, "serving"],
  ["a lasting lag", "serving", { report: "lagging", reportMs: 700 }, "lagging"],
  ["an unusually long sync", "serving", { diskMs: 300 }, "waiting"],
  ["a disk that is always slow", "serving", { diskMs: 400, usualDiskMs: 400 }, "serving"],
  ["a stall", "waiting", { diskMs: 1000 }, "stalled"],
  ["equally slow disks", "serving", { diskMs: 5000, quorumWaitMs: 2600 }, "serving"],
  ["a disk twice as slow", "serving", { diskMs: 5200, quorumWaitMs: 2600 }, "stalled"],
  ["between two stalls", "stalled", { diskMs: 900, recoveredMs: 1000 }, "stalled"],
  ["between two reports", "lagging", { recoveredMs: 1000 }, "lagging"],
  ["after a stall", "stalled", { recoveredMs: 1500 }, "serving"],
  ["a learner, or one of two voters", "stalled", { isDispensable: false, diskMs: 9000 }, "serving"],
])("%s: %s with %j becomes %s", (_name, before, symptoms, after) => {
  const options = { electionTicks: 10, tickMs: 100 };
  expect(servingState(before, { ...HEALTHY, ...symptoms }, options)).toBe(after);
});

test("with the shortest election timeout, one late heartbeat causes no doubt", () => {
  const options = { electionTicks: 5, tickMs: 100 };
  expect(servingState("serving", { ...HEALTHY, unconfirmedMs: 200 }, options)).toBe("serving");
});
