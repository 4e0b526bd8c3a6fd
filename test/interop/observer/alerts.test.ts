// SPDX-License-Identifier: Apache-2.0
// @module-tag operations

import { expect, test } from "vitest";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { Prometheus } from "../monitoring/prometheus.ts";
import { hasPrometheus, rules } from "../monitoring/rules.ts";
import { alterDatabase, ETCD, ObservedCluster, POLL } from "./observed-cluster.ts";

test.runIf(orLeftOut(hasPrometheus(), "prometheus is missing"))(
  "alerts and doctor report a voter that differs, and an observer that is cut off or down",
  async () => {
    const observed = await ObservedCluster.create([ETCD, ETCD, ETCD]);
    const { cluster } = observed;
    await cluster.sameHash();
    await cluster.kill(2, "SIGTERM");
    alterDatabase(cluster.member(2).dataDir);
    await cluster.run(2);
    await observed.start();
    await observed.restorable();
    const own = rules.filter(({ alert }) => alert.startsWith("EtcdObserver"));
    const prometheus = await Prometheus.start(own, [observed.endpoint]);
    const fired = () => expect.poll(() => prometheus.fired(), POLL);
    await observed.compact();
    await fired().toEqual(["EtcdObserverVotersDiffer"]);
    await observed.metric("odd_voter", { member: "n3" }).toBe(1);
    expect(await observed.findings()).toContain("critical: the voters' data differs");

    await observed.stop();
    await expect
      .poll(() => observed.findings(cluster.endpoints[0]), POLL)
      .toEqual([
        "warning: observer is an observer that is down",
        expect.stringMatching(/^info: .*migrated/),
      ]);
    await observed.start();
    await observed.restorable();
    await observed.compact();
    for (const at of [0, 1, 2]) await cluster.kill(at);
    await fired().toEqual(own.map(({ alert }) => alert).sort());
    expect(await observed.findings()).toContain("warning: observer is an observer that is behind");
  },
);

test.runIf(orLeftOut(hasPrometheus(), "prometheus is missing"))(
  "an alert reports a gap that arose while the member was stopped",
  async () => {
    const args = ["--snapshot-count=10", "--snapshot-catchup-entries=10"];
    const observed = await ObservedCluster.create([ETCD], { args });
    await observed.start();
    await observed.restorable();
    await observed.stop();
    for (let count = 0; count < 200; count++) await observed.put("k", "v");
    await observed.start();
    await observed.restorable();
    const own = rules.filter(({ alert }) => alert === "EtcdArchiveGap");
    const prometheus = await Prometheus.start(own, [observed.endpoint]);
    await expect.poll(() => prometheus.fired(), POLL).toEqual(["EtcdArchiveGap"]);
  },
);
