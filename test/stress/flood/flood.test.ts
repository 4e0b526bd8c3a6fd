// SPDX-License-Identifier: Apache-2.0

import { rmSync } from "node:fs";
import { expect, test } from "vitest";
import { TestCluster } from "../../support/harness/cluster.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { flood } from "./flood.ts";
import { judge } from "./judge.ts";

test("leases and their renewals survive a short flood of puts", async () => {
  const command = etcdxCommand();
  if (command === undefined) throw new Error("no server in this checkout");
  const directory = tempDir();
  const cluster = await TestCluster.start([command], directory);
  try {
    const options = { connections: 20, inFlight: 1000, seconds: 2, leases: 10 };
    const report = await flood(cluster, options);
    expect(judge(report, options.leases)).toMatchObject({ isPassed: true });
    expect(report.answeredShare).toBe(1);
  } finally {
    await cluster.dispose();
    rmSync(directory, { recursive: true, force: true });
  }
});

test("a flood that changes anything has failed", () => {
  const good = { putsPerSecond: 1, slowestPutMs: 1, answeredShare: 1, slowestRenewalMs: 1 };
  const held = { ...good, terms: [2, 2] as const, leasesAlive: 10, anonymousMib: 100 };
  expect(judge(held, 10).isPassed).toBe(true);
  for (const broken of [{ terms: [2, 3] as const }, { leasesAlive: 9 }, { anonymousMib: 9999 }]) {
    expect(judge({ ...held, ...broken }, 10).isPassed).toBe(false);
  }
});
