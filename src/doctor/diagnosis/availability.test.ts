// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { diagnose } from "./diagnose.ts";
import type { EndpointFacts, MemberFacts } from "./facts.ts";
import {
  type Change,
  DOWN,
  factsWith,
  NO_RESPONSE,
  NOSPACE,
  problemsOf,
  response,
  TIMEOUT,
  UNREACHABLE,
  withEndpoint,
} from "./testing/sample-facts.ts";

test("a majority that hangs is named, although only one endpoint was given", () => {
  const hung = ["2", "3"].map((id) => response(id, { ...TIMEOUT, isGiven: false }));
  const endpoints = [response("1", { leader: undefined }), ...hung];
  const facts = factsWith([{}, UNREACHABLE, UNREACHABLE], { endpoints, leader: undefined });
  const found = diagnose(facts).findings.filter(({ check }) => check === "members");
  expect(found.map(({ member }) => member?.name)).toEqual(["n2", "n3"]);
});

test.each([true, false])("a hung voter is named beside a new member; learner: %s", (isLearner) => {
  const facts = withEndpoint("3", { ...TIMEOUT, isGiven: false }, [{}, {}, UNREACHABLE]);
  const added = { ...facts.members[0], id: "4", name: "n4", state: "unstarted", isLearner };
  const { findings } = diagnose({ ...facts, members: [...facts.members, added as MemberFacts] });
  const ofHung = findings.filter(({ member }) => member?.name === "n3");
  expect(ofHung).toMatchObject([{ check: "members", severity: "warning" }]);
});

/** Each member's advertised URL fails like this, and these are the outcomes at the given public ones. */
function fromOutside(
  advertised: Partial<EndpointFacts>,
  given: Partial<EndpointFacts>[],
  changes: Change[],
) {
  const hidden = ["1", "2", "3"].map((id) => response(id, { ...advertised, isGiven: false }));
  const open = given.map((change, at) =>
    response(`${at + 1}`, { url: `http://public-${at + 1}`, advertiser: undefined, ...change }),
  );
  return factsWith(changes, { endpoints: [...open, ...hidden] });
}

const hears = (...senders: string[]): Change => ({
  sample: { ms: 3000, walSyncs: 10, walSyncMs: 10, grownBytes: 0, senders },
});

test.each<[string, Partial<EndpointFacts>[], Change[], string[]]>([
  ["one hangs", [{}, {}, TIMEOUT], [hears("2"), {}, UNREACHABLE], ["critical n3"]],
  ["one of two hangs", [{}, TIMEOUT], [hears("3"), UNREACHABLE, UNREACHABLE], ["critical n2"]],
  ["one was not given", [{}, {}], [hears("2", "3"), {}, UNREACHABLE], []],
  ["one is down", [{}, TIMEOUT, TIMEOUT], [hears("3"), DOWN, UNREACHABLE], ["critical n2"]],
])("from outside, only faulty members are named if %s", (_, given, changes, expected) => {
  for (const advertised of [TIMEOUT, NO_RESPONSE]) {
    const found = problemsOf(fromOutside(advertised, given, changes));
    const named = found.filter(({ check }) => check === "members");
    expect(named.map(({ severity, member }) => `${severity} ${member?.name}`)).toEqual(expected);
    expect(found.map(({ advice }) => advice).join()).not.toContain("remove it");
  }
});

test("from outside, commands use the given endpoints instead of the advertised ones", () => {
  const facts = fromOutside(TIMEOUT, [{}, {}, NO_RESPONSE], [NOSPACE, {}, DOWN]);
  const status =
    "etcdx ctl endpoint status --endpoints=http://public-1,http://public-2,http://public-3 -w table";
  expect(
    problemsOf(facts)
      .slice(0, 2)
      .map(({ command }) => command),
  ).toEqual([status, status]);
});

test.each<[string, Change[]]>([
  ["the leader hears the member", [hears("2", "3"), hears("1")]],
  ["the leader hears nobody", [hears(), hears("1")]],
  ["the leader has no metrics", [{ sample: undefined }, hears("1")]],
])("from outside, a stale endpoint is named instead of a member if %s", (_, changes) => {
  expect(
    problemsOf(fromOutside(TIMEOUT, [{}, {}, TIMEOUT], [...changes, UNREACHABLE])),
  ).toMatchObject([
    { check: "endpoints", severity: "warning", summary: "the endpoint http://public-3 fails" },
  ]);
});

test.each([
  { given: [{}], flag: "--cluster" },
  { given: [{}, {}, { memberId: "2" }], flag: "--cluster" },
  { given: [{}, {}, {}], flag: "--endpoints=http://public-1,http://public-2,http://public-3" },
])("from outside, hashes are compared at all members: $flag", ({ given, flag }) => {
  const [found] = problemsOf(fromOutside(TIMEOUT, given, [{ alarms: ["CORRUPT"] }]));
  expect(found?.command).toContain(`hashkv ${flag}`);
  expect(found?.command).not.toContain("--command-timeout");
});

test("members that a firewall hides behind a load balancer are not blamed", () => {
  const hidden = ["1", "2", "3"].map((id) => response(id, { ...TIMEOUT, isGiven: false }));
  const endpoints = [response("1", { advertiser: undefined }), ...hidden];
  const facts = factsWith([{}, UNREACHABLE, UNREACHABLE], { endpoints });
  expect(diagnose(facts)).toMatchObject({ status: "unknown", findings: [] });
});
