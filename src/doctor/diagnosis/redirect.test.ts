// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { type Change, DOWN, factsWith, problemsOf } from "./testing/sample-facts.ts";

const FAILING: Change = { reads: { ms: [], failures: 1 } };
/** `top` times no reads. */
const UNTIMED: Change = { reads: undefined };

test.each<[string, Change, string]>([
  ["stalled", { ...FAILING, metrics: { stallMs: 9000 } }, "has a stalled disk"],
  ["stalled", FAILING, "has a stalled disk"],
  ["isolated", { ...FAILING, status: { leader: undefined } }, "is partitioned"],
  ["isolated", UNTIMED, "is partitioned"],
  ["unreachable", FAILING, "is partitioned"],
  ["unreachable", UNTIMED, "is partitioned"],
  ["lagging", { ...UNTIMED, status: { appliedIndex: 2 } }, "is far behind"],
  ["lagging", { status: { appliedIndex: 2 } }, "is far behind"],
  ["lagging", FAILING, "is partitioned"],
  ["lagging", { reads: { ms: [900], failures: 0 } }, "has a slow link"],
])("a member that redirects as %s, with %j, is one problem: %s", (reason, change, summary) => {
  const metrics = { ...change.metrics, redirectReason: reason };
  const advice = expect.stringContaining(`It redirects its clients (${reason}).`);
  expect(problemsOf(factsWith([{}, {}, { ...change, metrics }]))).toMatchObject([
    { member: { name: "n3" }, summary, advice },
  ]);
});

test("redirecting adds no problem to a lost quorum", () => {
  const summaries = (redirectReason: string | undefined) => {
    const last = { ...FAILING, status: { leader: undefined }, metrics: { redirectReason } };
    const facts = factsWith([DOWN, DOWN, last], { leader: undefined });
    return problemsOf(facts).map(({ summary }) => summary);
  };
  expect(summaries("isolated")).toEqual(summaries(undefined));
});

test("the last metrics of a member that is down show no redirect", () => {
  const facts = factsWith([{}, {}, { ...DOWN, metrics: { redirectReason: "stalled" } }]);
  expect(problemsOf(facts)).toMatchObject([{ advice: expect.stringMatching(/^It is down/) }]);
});
