// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { diagnose } from "./diagnose.ts";
import type { Facts, MetricFacts } from "./facts.ts";
import { verdictOf } from "./migration.ts";
import {
  type Change,
  factsWith,
  NOW_MS,
  TIMEOUT,
  UNREACHABLE,
  withEndpoint,
} from "./testing/sample-facts.ts";

const HOUR_MS = 3_600_000;
const AT_REST = { revision: 20_000, isIdle: true };
const ETCD: Change = { metrics: { isEtcdx: false }, status: AT_REST };
const SCANNED = { diverged: [], hashProblem: "", scan: { problem: "", prefixes: [] } };

/** Two members of etcd at revision 20,000, and an observer that has just found 19,000 equal. */
function observed(report: Partial<MetricFacts["observer"]>, status = {}, rest = {}): Facts {
  const observer = {
    lagMs: 0,
    restorableMs: NOW_MS,
    comparisons: { equal: 1, different: 0, notMade: 0 },
    equalMs: HOUR_MS,
    equalRevisions: 19_000,
    lastEqualRevision: 19_000,
    lastEqualMs: NOW_MS,
    v2WriteMs: 0,
    oddVoters: [],
    problems: [],
    peakBytes: { memory: 1, disk: 1 },
    ...report,
  };
  const own = {
    isObserver: true,
    isLearner: true,
    metrics: { observer },
    status: { ...AT_REST, ...status },
  };
  return factsWith([ETCD, ETCD, own], rest);
}

const OLD = { lastEqualMs: NOW_MS - 3 * HOUR_MS };
const SUMMARIES = { Yes: "cluster is ready", No: "cluster is not ready", Unknown: "it is unknown" };

test.each<[string, keyof typeof SUMMARIES, Facts]>([
  ["no comparison", "Unknown", factsWith([ETCD, ETCD, {}])],
  ["equal hashes", "Yes", factsWith([ETCD, ETCD, ETCD], SCANNED)],
  ["different hashes", "No", factsWith([ETCD, ETCD, ETCD], { ...SCANNED, diverged: ["n2"] })],
  [
    "a scan that failed",
    "Unknown",
    factsWith([ETCD, ETCD, ETCD], { ...SCANNED, hashProblem: "no hash" }),
  ],
  ["etcd 3.4", "No", factsWith([ETCD, ETCD, { ...ETCD, status: { version: "3.4.30" } }], SCANNED)],
  ["a recent comparison", "Yes", observed({})],
  ["an old comparison", "Unknown", observed(OLD)],
  [
    "an old comparison of the current revision",
    "Yes",
    observed({ ...OLD, lastEqualRevision: 20_000 }),
  ],
  [
    "a comparison of an old revision",
    "Unknown",
    observed({ lastEqualRevision: 5, equalRevisions: 5 }),
  ],
  [
    "a last comparison that was not made",
    "Unknown",
    observed({ lastEqualRevision: 0 }, {}, SCANNED),
  ],
  [
    "an earlier difference",
    "No",
    observed({ comparisons: { equal: 1, different: 1, notMade: 0 } }),
  ],
  ["a blocked member", "No", observed({}, {}, { blockedTransfers: [{ from: "1", to: "3" }] })],
  ["voters that differ", "No", observed({ oddVoters: ["n1"] })],
  ["another revision at the same index", "No", observed({}, { revision: 19_999 })],
  ["another revision during writes", "Yes", observed({}, { revision: 19_999, isIdle: false })],
  ["another revision at another index", "Yes", observed({}, { revision: 19_999, appliedIndex: 8 })],
  ["writes of API v2", "No", observed({ v2WriteMs: NOW_MS - HOUR_MS })],
  ["writes of API v2 that have ended", "Yes", observed({ v2WriteMs: NOW_MS - 25 * HOUR_MS })],
])("with %s, every finding answers %s", (_, answer, facts) => {
  const { findings } = diagnose(facts);
  expect(findings.find(({ check }) => check === "migration")?.summary).toContain(SUMMARIES[answer]);
  const answers = findings.flatMap(
    ({ advice }) => /Can you migrate\? (\w+)/.exec(advice)?.[1] ?? [],
  );
  expect(answers).toEqual(facts.members.flatMap(({ isObserver }) => (isObserver ? answer : [])));
});

test("a healthy etcd gets no advice on a migration that nobody has asked about", () => {
  const { findings, checks } = diagnose(factsWith([ETCD, ETCD, ETCD]));
  expect(findings).toEqual([]);
  expect(checks.find(({ check }) => check === "migration")?.status).toBe("skipped");
});

test("the check does not pass after a difference", () => {
  const { checks } = diagnose(observed({}, { revision: 19_999 }));
  expect(checks.find(({ check }) => check === "migration")?.status).toBe("warning");
});

test("an unknown answer advises only what can change it", () => {
  const facts = factsWith([ETCD, ETCD, ETCD]);
  expect(verdictOf(facts).reason).toContain("--scan");
  const single = { ...facts, ...SCANNED, members: facts.members.slice(0, 1) };
  expect(verdictOf(single).reason).toContain("only one member, and an observer");
  expect(verdictOf(observed({ lastEqualRevision: undefined })).reason).toMatch(
    /upgrade the observer$/,
  );
});

test("a timeout alone does not show that a voter hangs", () => {
  const facts = withEndpoint("3", TIMEOUT, [ETCD, ETCD, UNREACHABLE]);
  expect(
    diagnose({ ...facts, ...SCANNED }).findings.find(({ check }) => check === "migration"),
  ).toMatchObject({
    summary: expect.stringContaining(SUMMARIES.Unknown),
    evidence: expect.stringContaining("could not reach"),
  });
});

test.each([
  [["2", "3"], "Unknown"],
  [["2"], "No"],
] as const)("if only the leader responds, and hears %j, the answer is %s", (senders, answer) => {
  const sample = { ms: 1000, walSyncs: 0, walSyncMs: 0, grownBytes: 0, senders };
  const leader = { ...ETCD, sample };
  const { findings } = diagnose(factsWith([leader, UNREACHABLE, UNREACHABLE], SCANNED));
  expect(findings.find(({ check }) => check === "migration")?.summary).toContain(SUMMARIES[answer]);
});

test("an equal comparison gives no yes while a voter cannot be reached", () => {
  expect(verdictOf(factsWith([ETCD, ETCD, UNREACHABLE], SCANNED))).toEqual({
    answer: "Unknown",
    reason: expect.stringMatching(/^could not reach \w+; run doctor where it reaches every voter$/),
  });
});

test("after a scan that compared nothing, the answer has its reason instead of advising a scan", () => {
  const facts = factsWith([ETCD, ETCD, ETCD], { ...SCANNED, hashProblem: "the versions differ" });
  const { evidence } = diagnose(facts).findings.find(({ check }) => check === "migration") ?? {};
  expect(evidence).toMatch(/^no data was compared; the versions differ, and an observer/);
});

test.each([
  ["3.5.21", true, "No"],
  ["3.5.21", false, "Yes"],
  ["3.5.36", true, "Yes"],
])(
  "etcd %s with authentication %s is ready, as for the preflight: %s",
  (version, isEnabled, answer) => {
    const member = { ...ETCD, status: { version } };
    const auth = { hasRoot: true, isEnabled };
    expect(verdictOf(factsWith([member, member, member], { ...SCANNED, auth })).answer).toBe(
      answer,
    );
  },
);
