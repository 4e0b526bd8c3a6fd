// SPDX-License-Identifier: Apache-2.0

import { expect, test } from "vitest";
import { AuthService, MaintenanceService } from "../../../src/api/gen/etcdserverpb.ts";
import { oldestCommands } from "../../support/harness/server-command.ts";
import { runEtcdx } from "../etcdx-process.ts";
import { ObservedCluster } from "./observed-cluster.ts";

test.each(oldestCommands().filter(({ name }) => name === "etcd 3.6.0"))(
  "the preflight, observe and doctor name the release after $name, and an ambiguous role",
  async (etcd) => {
    const observed = await ObservedCluster.create([etcd]);
    const { cluster } = observed;
    await cluster.ask(0, async (client) => {
      for (const [name, keys] of Object.entries({
        shared: "aabcdefghijkl",
        distinct: "abcdefghijklm",
      })) {
        await client.unary(AuthService.roleAdd, { name });
        for (const [at, key] of [...keys].entries())
          await client.unary(AuthService.roleGrantPermission, {
            name,
            perm: { key, rangeEnd: `z${at}` },
          });
      }
      // This commits etcd's database, which the preflight reads.
      await client.unary(MaintenanceService.defragment, {});
    });
    const { name, dataDir, peerUrl } = cluster.member(0);
    const flags = [
      `--name=${name}`,
      `--data-dir=${dataDir}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
    ];
    for (const words of [
      ["server", "--check-config", ...flags],
      observed.words("--dry-run"),
      ["doctor", "-w", "json", `--endpoints=${cluster.endpoints[0]}`],
    ]) {
      const { stdout, stderr } = await runEtcdx(words);
      expect(stdout + stderr).toMatch(/upgrade etcd to 3\.6\.14.*permissions of role shared/s);
      expect(stdout + stderr).not.toContain("role distinct");
    }
  },
);
