// SPDX-License-Identifier: Apache-2.0

import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { AuthService } from "../../src/api/gen/etcdserverpb.ts";
import { TestCluster } from "../support/harness/cluster.ts";
import { etcdxCommand, oldestCommands } from "../support/harness/server-command.ts";
import { tempDir } from "../support/harness/temp-dir.ts";
import { runEtcdx } from "./etcdx-process.ts";

const REFUSAL = "n1 from 3.6.0 to 3.6.14";

test.each(oldestCommands().filter(({ name }) => name === "etcd 3.6.0"))(
  "with authentication, a takeover beside $name needs a flag, and a restart does not",
  async (etcd) => {
    const cluster = await TestCluster.start([etcd, etcd, etcd], tempDir(), {
      args: ["--bcrypt-cost=4"],
    });
    onTestFinished(() => cluster.dispose());
    await cluster.ask(2, async (client) => {
      await client.unary(AuthService.userAdd, { name: "root", password: "root" });
      await client.unary(AuthService.userGrantRole, { user: "root", role: "root" });
      await client.unary(AuthService.authEnable, {});
    });
    await cluster.kill(2, "SIGTERM");
    const member = Object.assign(cluster.member(2), { command: etcdxCommand() });
    const peers = cluster.members.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join();
    const identity = [`--name=${member.name}`, `--initial-advertise-peer-urls=${member.peerUrl}`];
    const flags = [...identity, `--data-dir=${member.dataDir}`, `--initial-cluster=${peers}`];
    const check = await runEtcdx(["server", "--check-config", ...flags]);
    expect([check.status, check.stdout + check.stderr]).toEqual([
      1,
      expect.stringContaining(REFUSAL),
    ]);
    await expect(cluster.run(2)).rejects.toThrow(REFUSAL);
    expect(existsSync(join(member.dataDir, "member/snap/db"))).toBe(true);

    await cluster.begin(2, ["--allow-unpatched-peers", "--log-level=info"]);
    await member.process?.logged("ready to serve client requests");
    await cluster.kill(2, "SIGTERM");
    await cluster.run(2);
  },
);
