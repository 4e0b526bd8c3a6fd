// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import {
  type ClusterVersions,
  decideClusterVersion,
  decodeDowngrade,
  encodeDowngrade,
  isDowngraded,
  NO_DOWNGRADE,
  parseTarget,
  refusedDowngrade,
  refusedJoin,
  tooOldFor,
} from "./cluster-version.ts";

const to = (targetVersion: string) => ({ enabled: true, targetVersion });
const set = (version: string) => ({ kind: "set", version });
const keep = { kind: "keep" };

test.each<[string, ClusterVersions["clusterVersion"], (string | undefined)[], object]>([
  ["a new cluster gets the lowest release", undefined, ["3.7.4", "3.6.16"], set("3.6.0")],
  ["or the lowest there is while one is silent", undefined, ["3.7.4", undefined], set("3.0.0")],
  ["it rises when the last member was replaced", "3.6.0", ["3.7.4", "3.7.1"], set("3.7.0")],
  ["nothing is proposed to etcd 3.4", undefined, ["3.7.4", "3.4.23", undefined], keep],
  ["not before", "3.6.0", ["3.7.4", "3.6.16"], keep],
  ["nor while one is silent", "3.6.0", ["3.7.4", undefined], keep],
  ["nor to another major version", "3.7.0", ["4.0.0"], keep],
  ["nor because one tells something else", "3.6.0", ["3.7.4", "unknown"], keep],
  ["an older member alone does not lower it", "3.7.0", ["3.6.16", "3.7.4"], keep],
])("%s", (_case, clusterVersion, servers, decision) => {
  const versions = { clusterVersion, servers, downgrade: NO_DOWNGRADE };
  expect(decideClusterVersion(versions)).toEqual(decision);
});

test.each<[string, string, string, (string | undefined)[], object]>([
  ["goes down to its target", "3.7.0", "3.6.0", ["3.7.4", "3.7.4"], set("3.6.0")],
  ["stays there", "3.6.0", "3.6.0", ["3.7.4", "3.6.16"], keep],
  ["waits for members that are silent", "3.7.0", "3.6.0", ["3.7.4", undefined], keep],
  [
    "does not skip a version",
    "3.7.0",
    "3.5.0",
    ["3.7.4"],
    { kind: "stuck", of: "cluster-version", version: "3.7.0" },
  ],
  [
    "does not start from a mixed cluster",
    "3.7.0",
    "3.6.0",
    ["3.7.4", "3.6.16"],
    { kind: "stuck", of: "minimal-server-version", version: "3.6.16" },
  ],
])("a downgrade %s", (_case, clusterVersion, target, servers, decision) => {
  const versions = { clusterVersion, servers, downgrade: to(target) };
  expect(decideClusterVersion(versions)).toEqual(decision);
});

test("a downgrade is finished when all members run the release it goes to", () => {
  const is = (servers: (string | undefined)[], downgrade = to("3.6.0")): boolean =>
    isDowngraded({ downgrade, servers });
  expect(is(["3.6.16", "3.6.2"])).toBe(true);
  expect(is(["3.6.16", "3.7.4"])).toBe(false);
  expect(is(["3.6.16", undefined])).toBe(false);
  expect(is(["3.6.16"], NO_DOWNGRADE)).toBe(false);
});

test("a downgrade goes one minor version at a time, and only one is under way", () => {
  const refusal = (clusterVersion: string | undefined, target: string, downgrade = NO_DOWNGRADE) =>
    refusedDowngrade({ clusterVersion, downgrade }, target);
  expect(refusal("3.7.0", "3.6.0")).toBeUndefined();
  expect(refusal("3.7.0", "3.5.0")).toBe("wrongTarget");
  expect(refusal("3.0.0", "2.9.0")).toBe("wrongTarget");
  expect(refusal(undefined, "3.6.0")).toBe("undecided");
  expect(refusal("3.7.0", "3.6.0", to("3.6.0"))).toBe("underWay");
});

test("a target is read as etcd reads versions", () => {
  const texts = [
    "3.6",
    "3.6.0",
    "3.6.9-rc.1",
    "3.6.1+build",
    "03.06",
    "3",
    "3.6-rc",
    "3.6.1.1",
    "",
  ];
  const full = "3.6.0";
  const none = undefined;
  expect(texts.map(parseTarget)).toEqual([full, full, full, full, full, none, none, none, none]);
});

test("the record of a downgrade is written as Go writes it, and read again", () => {
  expect(encodeDowngrade(to("3.6.0"))).toBe('{"target-version":"3.6.0","enabled":true}');
  expect(encodeDowngrade(NO_DOWNGRADE)).toBe('{"target-version":"","enabled":false}');
  for (const downgrade of [to("3.6.0"), NO_DOWNGRADE]) {
    expect(decodeDowngrade(encodeDowngrade(downgrade))).toEqual(downgrade);
  }
  const nowhere = '{"target-version":"down","enabled":true}';
  expect(() => decodeDowngrade(nowhere)).toThrow(SyntaxError);
});

test("a member joins clusters up to its own version", () => {
  expect(refusedJoin(["3.7.0", "not_decided"], false)).toBeUndefined();
  expect(refusedJoin(["3.0.0"], false)).toBeUndefined();
  expect(refusedJoin(["3.7.0", "3.8.0"], false)).toMatch(
    /^incompatible with current running cluster: the cluster version is 3\.8\.0; .* 3\.0\.0 to 3\.7\.0$/,
  );
  expect(refusedJoin(["3.4.0"], false)).toMatch(/3\.4\.0, .* upgrade all of them to etcd 3\.5/);
  expect(refusedJoin(["not_decided"], false)).toMatch(/none of its members reports a version/);
});

test("a cluster on its way down takes members of the release it goes to", () => {
  expect(refusedJoin(["3.8.0"], true)).toBeUndefined();
  expect(refusedJoin(["3.7.0"], true)).toMatch(
    /the cluster version is 3\.7\.0, with a downgrade in progress/,
  );
});

test("a member is too old for a cluster above its version", () => {
  expect([undefined, "3.0.0", "3.6.0", "3.7.0"].map(tooOldFor)).toEqual(Array(4).fill(undefined));
  expect(tooOldFor("3.8.0")).toMatch(/server version is lower than determined cluster version/);
});
