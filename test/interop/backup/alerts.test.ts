// SPDX-License-Identifier: Apache-2.0
// @module-tag recovery

import { expect, test } from "vitest";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { Prometheus } from "../monitoring/prometheus.ts";
import { hasPrometheus, rules } from "../monitoring/rules.ts";
import { ETCD, POLL } from "../observer/observed-cluster.ts";
import { RecordedCluster } from "./recorded-cluster.ts";

test.runIf(orLeftOut(hasPrometheus(), "prometheus is missing"))(
  "alerts report a gap, a command that is cut off, and one that is gone",
  { timeout: 300_000 },
  async () => {
    const recorded = await RecordedCluster.create([ETCD]);
    await recorded.start();
    await recorded.stop();
    await recorded.put("a", "1");
    await recorded.compact();
    await recorded.start();
    const names = ["EtcdArchiveGap", "EtcdBackupBehind", "EtcdBackupStopped"];
    const own = rules.filter(({ alert }) => names.includes(alert));
    const prometheus = await Prometheus.start(own, [recorded.endpoint]);
    const fired = () => expect.poll(() => prometheus.fired(), POLL);
    await fired().toEqual(names.slice(0, 1));
    await recorded.cluster.kill(0);
    await fired().toEqual(names.slice(0, 2));
    await recorded.stop();
    await fired().toEqual(names);
  },
);
