// SPDX-License-Identifier: Apache-2.0
// @module-tag operations

import { readdirSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { MaintenanceService } from "../../../src/api/gen/etcdserverpb.ts";
import { readMetric } from "../../support/harness/metrics.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { runEtcdx } from "../etcdx-process.ts";
import { ObservedCluster, RELEASES } from "./observed-cluster.ts";

describe.each([...RELEASES, etcdxCommand()])("beside $name", (voter) => {
  const options = { tags: voter.name.startsWith("etcd 3.5") ? ["thorough"] : [] };
  test(
    "an observer saves backups, reports equal and different data, and leaves",
    options,
    async () => {
      const observed = await ObservedCluster.create([voter, voter, voter]);
      const { cluster, endpoint } = observed;
      const [first = ""] = cluster.endpoints;
      await observed.start();
      expect(observed.log).toMatch(/use the voters' settings.*election-timeout=5000/);
      expect(await observed.learners()).toMatchObject([{ name: "observer", clientURLs: [] }]);
      await observed.compact();
      await observed.metric("comparisons_total", { result: "equal" }).toBe(1);
      // etcd counts only the hashes for which it reads its store.
      if (voter.name !== "etcdx")
        expect(await readMetric(first, "etcd_mvcc_hash_rev_duration_seconds_count")).toBe(0);
      await observed.restorable();

      const [own, others, ...tops] = await Promise.all([
        observed.findings(),
        observed.findings(first),
        ...[first, endpoint].map((each) => runEtcdx(["top", "--once", `--endpoints=${each}`])),
      ]);
      expect(own).toEqual([
        "info: observer observes the cluster",
        expect.stringMatching(/^info: observer has computed the same data .* and 3 revisions$/),
      ]);
      // A voter cannot tell where the observer's evidence is.
      const unknown = "info: it is unknown whether the cluster can be migrated to etcdx";
      expect(others).toEqual(voter.name === "etcdx" ? [] : [unknown]);
      for (const { stdout } of tops) expect(stdout).toMatch(/HEALTHY.*observer +observer/s);

      await observed.alter();
      await observed.compact();
      await observed.metric("problem", { kind: "different" }).toBe(1);
      await observed.metric("comparisons_total").toBe(2);
      expect(await (await fetch(`http://${endpoint}/health`)).text()).toContain("has other data");
      const { alarms } = await cluster.ask(0, (client) =>
        client.unary(MaintenanceService.alarm, {}),
      );
      expect(alarms).toEqual([]);

      expect((await runEtcdx(observed.words("--leave"))).stdout).toContain("Removed the observer");
      expect(await observed.exitCode()).toBe(0);
      expect((await cluster.memberNames(0)).sort()).toEqual(["n1", "n2", "n3"]);
      expect(readdirSync(observed.backups)).toContainEqual(expect.stringMatching(/\.db$/));
    },
  );
});
