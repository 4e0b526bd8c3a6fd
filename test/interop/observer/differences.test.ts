// SPDX-License-Identifier: Apache-2.0
// @module-tag operations

import { expect, test } from "vitest";
import { oldestCommands } from "../../support/harness/server-command.ts";
import { runEtcdx } from "../etcdx-process.ts";
import { ObservedCluster } from "./observed-cluster.ts";

test.each(oldestCommands().filter(({ name }) => name === "etcd 3.6.0"))(
  "the preflight, observe and doctor name the release after $name",
  async (etcd) => {
    const observed = await ObservedCluster.create([etcd]);
    const { cluster } = observed;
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
      expect(stdout + stderr).toMatch(/upgrade etcd to 3\.6\.14/);
    }
  },
);
