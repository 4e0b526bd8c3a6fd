// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { diagnose } from "./diagnose.ts";
import { mixedClusterWarnings, unpatchedPeerProblem } from "./mixed-cluster.ts";
import { factsWith } from "./testing/sample-facts.ts";

const OPEN = { hasRoot: false, isEnabled: undefined };

test.each([
  ["3.5.32", false, "3.5.36"],
  ["3.5.33", false, undefined],
  ["3.5.35", true, "3.5.36"],
  ["3.5.36", true, undefined],
  ["3.6.9", false, "3.6.14"],
  ["3.6.14", true, undefined],
  ["3.7.0-rc.0", false, "3.7.1"],
  [undefined, true, undefined],
])("etcd %s, with root %s, needs %s", (version, hasRoot, needed) => {
  const warnings = mixedClusterWarnings([{ name: "a", version }], { ...OPEN, hasRoot });
  expect(warnings).toEqual(needed ? [expect.stringContaining(`upgrade etcd to ${needed}`)] : []);
});

test.each([
  ["3.5.35", "b from 3.5.35 to 3.5.36"],
  ["3.6.13", "b from 3.6.13 to 3.6.14"],
  ["3.5.36", undefined],
  [undefined, undefined],
])("with authentication, a peer with %s needs an upgrade: %s", (version, text) => {
  const problem = unpatchedPeerProblem([
    { name: "a", version: "3.7.5" },
    { name: "b", version },
  ]);
  expect(problem).toEqual(text && expect.stringContaining(`upgrade ${text} first`));
});

const OLD = { metrics: { isEtcdx: false }, status: { version: "3.6.4" } };
const CURRENT = { metrics: { isEtcdx: false } };

test.each([
  ["etcdx alone", [], undefined, "skipped"],
  ["an old etcd beside etcdx", [OLD], OPEN, "warning"],
  ["an old etcd alone", [OLD, OLD, OLD], OPEN, "ok"],
  ["an old etcd with users", [OLD, OLD, OLD], { ...OPEN, hasRoot: true }, "ok"],
])("doctor on %s", (_, changes, auth, status) => {
  const { checks } = diagnose(factsWith(changes, { auth }));
  expect(checks.find(({ check }) => check === "compatibility")?.status).toBe(status);
});

test.each([
  ["3.5.36", ["NOSPACE", "CORRUPT"], "warning"],
  ["3.5.36", ["NOSPACE", "NOSPACE"], "ok"],
  ["3.6.14", ["NOSPACE", "CORRUPT"], "ok"],
])("doctor on etcd %s beside etcdx, with the alarms %j", (version, names, status) => {
  const alarms = names.map((name, at) => ({ memberId: `${at + 1}`, name }));
  const { checks } = diagnose(
    factsWith([{ ...CURRENT, status: { version } }], { auth: OPEN, alarms }),
  );
  expect(checks.find(({ check }) => check === "compatibility")?.status).toBe(status);
});
