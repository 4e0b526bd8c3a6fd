// SPDX-License-Identifier: Apache-2.0
// @module-tag clients
//
// Promotions with authentication enabled, in clusters of etcd and etcdx.

import { readFileSync } from "node:fs";
import { credentials } from "@grpc/grpc-js";
import { describe, expect, onTestFinished, test } from "vitest";
import { AuthService, ClusterService } from "../../../src/api/gen/etcdserverpb.ts";
import { TestAuthority } from "../../support/harness/certificates.ts";
import { type ClusterOptions, TestCluster } from "../../support/harness/cluster.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import {
  etcdxCommand,
  genuineCommand,
  type ServerCommand,
} from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const programs = {
  etcdx: etcdxCommand(),
  etcd: genuineCommand() as ServerCommand,
};
type Program = keyof typeof programs;

/** Member 0 leads, member 1 follows. */
async function start(leader: Program, follower: Program, options: ClusterOptions = {}) {
  const commands = [programs[leader], programs[follower]];
  const args = ["--bcrypt-cost=4", "--strict-reconfig-check=false"];
  const cluster = await TestCluster.start(commands, tempDir(), { args, ...options });
  onTestFinished(() => cluster.dispose());
  await cluster.lead(0);
  const [root = "", alice = ""] = await cluster.ask(0, async (client) => {
    const users = ["root", "alice"].map((name) => ({ name, password: name }));
    for (const user of users) await client.unary(AuthService.userAdd, user);
    await client.unary(AuthService.userGrantRole, { user: "root", role: "root" });
    await client.unary(AuthService.authEnable, {});
    const logins = users.map((user) => client.unary(AuthService.authenticate, user));
    return (await Promise.all(logins)).map(({ token }) => token);
  });
  // etcd rejects a token until it has applied its login. This one is applied later.
  await cluster.ask(1, (client) =>
    client.unary(AuthService.authenticate, { name: "root", password: "root" }),
  );
  const asRoot = { metadata: { token: root } };
  let ID = 0n;
  const announce = (isLearner: boolean) => async (_: string, url: string) => {
    const request = { peerURLs: [url], isLearner };
    const added = await cluster.ask(1, (client) =>
      client.unary(ClusterService.memberAdd, request, asRoot),
    );
    ID = added.member?.ID ?? 0n;
  };
  const add = async (program: Program, isLearner: boolean): Promise<bigint> => {
    await cluster.add(programs[program], { change: announce(isLearner) });
    return ID;
  };
  const added = async () => {
    const list = cluster.ask(0, (client) => client.unary(ClusterService.memberList, {}, asRoot));
    return (await list).members.find((member) => member.ID === ID);
  };
  const started = () => cluster.until("its start", async () => (await added())?.name || undefined);
  /** A learner may lag for a moment; any other error fails. */
  const promoted = async (promote: () => Promise<unknown>): Promise<void> => {
    const outcome = await cluster.until("the promotion", async () => {
      const result = await promote().then(() => "promoted", String);
      return result.includes("in sync with leader") ? undefined : result;
    });
    expect(outcome).toBe("promoted");
  };
  return { cluster, alice, asRoot, add, added, started, promoted };
}

describe("with authentication enabled", () => {
  test.each<[Program, Program]>([
    ["etcdx", "etcd"],
    ["etcd", "etcdx"],
    ["etcdx", "etcdx"],
  ])("a leader %s promotes only with root's token, also through %s", async (leader, follower) => {
    const { cluster, alice, asRoot, add, added, started, promoted } = await start(leader, follower);
    const ID = await add("etcdx", true);
    await started();
    for (const { peerUrl } of cluster.members) {
      for (const headers of [{}, { Authorization: "invalid.1" }, { Authorization: alice }]) {
        const response = await fetch(`${peerUrl}/members/promote/${ID}`, {
          method: "POST",
          headers,
        });
        expect([response.status, await response.text()]).toEqual([
          500,
          '{"message":"Internal Server Error"}',
        ]);
      }
    }
    expect(await added()).toMatchObject({ isLearner: true });
    await promoted(() =>
      cluster.ask(1, (client) => client.unary(ClusterService.memberPromote, { ID }, asRoot)),
    );
  });

  test.each<[Program, Program]>([
    ["etcd", "etcd"],
    ["etcd", "etcdx"],
    ["etcdx", "etcd"],
  ])("under a leader %s, a new voter %s is promoted automatically", async (leader, program) => {
    const argsOf = (at: number) => (at === 1 ? ["--add-as-learner"] : []);
    const { cluster, add } = await start(leader, "etcdx", { argsOf });
    const id = await add(program, false);
    // The client API of etcdx shows it as a voter from the start; the peer port does not.
    await cluster.until("its vote", async () => {
      const list = await (await fetch(`${cluster.member(0).peerUrl}/members`)).text();
      return (list.includes(`"id":${id},`) && !list.includes("isLearner")) || undefined;
    });
  });

  test("root known by its certificate promotes through a follower, once the learner runs", async () => {
    const authority = await TestAuthority.create("ca", tempDir());
    const security = { ...(await authority.issue("member")), caFile: authority.caFile };
    const { cluster, add, added, started, promoted } = await start("etcdx", "etcdx", { security });
    const { keyFile, certFile } = await authority.issue("root");
    const [ca, key, cert] = [authority.caFile, keyFile, certFile].map((file) => readFileSync(file));
    const client = new GrpcClient(
      `localhost:${cluster.member(1).ports.client}`,
      credentials.createSsl(ca, key, cert),
    );
    onTestFinished(() => client.close());
    const ID = await add("etcdx", true);
    const promote = () => client.unary(ClusterService.memberPromote, { ID });
    await started();
    await cluster.kill(2);
    await expect(promote()).rejects.toThrow("in sync with leader");
    await cluster.begin(2);
    await promoted(promote);
    expect(await added()).toMatchObject({ isLearner: false });
    await expect(promote()).rejects.toThrow("can only promote a learner member");
  });
});
