// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import type { Logger } from "../../base/contracts/logger.ts";
import { systemTimers } from "../../platform/system-timers.ts";
import { ClusterVersionMonitor } from "./cluster-version.ts";

/** A monitor whose checks are triggered by the test. */
function monitor(clusterVersion: string | undefined, target = "", versionMax?: string) {
  const world = {
    clusterVersion,
    downgrade: { enabled: target !== "", targetVersion: target },
    servers: ["3.7.4", "3.7.4"] as (string | undefined)[],
    isLeader: true,
    questions: 0,
  };
  const lines: string[] = [];
  const logger: Logger = {
    enabled: () => true,
    log: (_level, _caller, message) => lines.push(message),
  };
  const job = new ClusterVersionMonitor({
    isLeader: () => world.isLeader,
    membership: world,
    serverVersions: async () => {
      world.questions++;
      return world.servers;
    },
    setVersion: async (version) => {
      world.clusterVersion = version;
    },
    endDowngrade: async () => {
      world.downgrade = { enabled: false, targetVersion: "" };
    },
    versionMax,
    downgradeCheckMs: 0,
    timers: systemTimers,
    logger,
  });
  job.stop();
  return { world, job, lines };
}

test("who has just become the leader decides the version", async () => {
  const { world, job, lines } = monitor(undefined);
  job.onTurn();
  await job.check();
  expect(world.clusterVersion).toBe("3.7.0");
  expect(lines).toEqual([
    "setting up initial cluster version using v3 API",
    "cluster version is updated",
  ]);
});

test("others do not", async () => {
  const { world, job } = monitor("3.6.0");
  world.isLeader = false;
  await job.check();
  expect(world.clusterVersion).toBe("3.6.0");
});

test("a downgrade goes down, and ends with the last member of the old release", async () => {
  const { world, job, lines } = monitor("3.7.0", "3.6.0");
  await job.check();
  expect(world.clusterVersion).toBe("3.6.0");
  world.servers = ["3.6.16", "3.7.4"];
  await job.checkDowngrade();
  expect(world.downgrade.enabled).toBe(true);
  world.servers = ["3.6.16", "3.6.16"];
  await job.checkDowngrade();
  expect(world.downgrade.enabled).toBe(false);
  expect(lines.at(-1)).toBe("the cluster has been downgraded");
});

test("both looks are made where they are due at the same time", async () => {
  const { world, job } = monitor("3.6.0", "3.7.0");
  await Promise.all([job.check(), job.checkDowngrade()]);
  expect(world.downgrade.enabled).toBe(false);
});

test("a downgrade that cannot go on is told", async () => {
  const { world, job, lines } = monitor("3.7.0", "3.5.0");
  await job.check();
  expect(world.clusterVersion).toBe("3.7.0");
  expect(lines).toEqual(["Cannot downgrade from cluster-version to downgrade-target"]);
});

test.each([
  ["3.5.0", "", "3.5.0", "3.5.0"],
  ["3.5.0", "", "3.6.0", "3.6.0"],
  [undefined, "", "3.6.0", "3.6.0"],
  ["3.7.0", "", "3.5.0", "3.7.0"],
  ["3.7.0", "3.6.0", "3.5.0", "3.6.0"],
])("--max-cluster-version: from %s, with target %j and limit %s, to %s", async (...row) => {
  const [from, target, limit, expected] = row;
  const { world, job } = monitor(from, target, limit);
  await job.check();
  expect(world.clusterVersion).toBe(expected);
});

test.each([
  { clusterVersion: "3.7.0", target: "", questions: 0 },
  { clusterVersion: "3.6.0", target: "", questions: 1 },
  { clusterVersion: "3.7.0", target: "3.6.0", questions: 1 },
])("the members are asked only if the version can change: %j", async (given) => {
  const { world, job } = monitor(given.clusterVersion, given.target);
  await job.check();
  expect(world.questions).toBe(given.questions);
});
