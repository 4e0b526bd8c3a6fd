// SPDX-License-Identifier: Apache-2.0
// @module-tag clients
//
// A cluster of our members and a genuine one, secured on all ports, used by foreign clients.

import { expect, onTestFinished, test } from "vitest";
import { TestAuthority } from "../../support/harness/certificates.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import {
  calledEtcd,
  etcdxCommand,
  genuineCommand,
  type ServerCommand,
} from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { Etcdctl, foreignEtcdctls } from "../etcdctl-process.ts";

const ours = etcdxCommand();
const genuine = genuineCommand();

test("two of ours and one of etcd form a cluster over TLS, for any etcdctl", async () => {
  const directory = tempDir();
  const authority = await TestAuthority.create("authority", directory);
  const member = await authority.issue("member");
  const client = await authority.issue("client");
  const commands = [ours, genuine, ours] as ServerCommand[];
  const security = { ...member, caFile: authority.caFile };
  const cluster = await TestCluster.start(commands, directory, { security });
  const secured = [
    `--cacert=${authority.caFile}`,
    `--cert=${client.certFile}`,
    `--key=${client.keyFile}`,
  ];
  for (const program of foreignEtcdctls()) {
    for (const [at, endpoint] of cluster.endpoints.entries()) {
      const etcdctl = new Etcdctl(program, `https://${endpoint}`);
      expect(etcdctl.run([...secured, "put", `${program.name}/${at}`, "1"])).toMatchObject({
        status: 0,
      });
      const { stdout } = etcdctl.run([...secured, "get", "--keys-only", `${program.name}/${at}`]);
      expect(stdout).toContain(`${program.name}/${at}`);
    }
  }
  await cluster.dispose();
});

test.each([
  ["etcd", genuine],
  ["etcdx", ours],
])("a member whose name %s does not allow logs Go's words for the alert", async (_, strict) => {
  const directory = tempDir();
  const authority = await TestAuthority.create("authority", directory);
  const security = { ...(await authority.issue("member")), caFile: authority.caFile };
  const commands = [strict as ServerCommand, calledEtcd(ours as ServerCommand)];
  const argsOf = (at: number) => (at === 0 ? ["--peer-cert-allowed-cn=other"] : []);
  const cluster = await TestCluster.start(commands, directory, {
    security,
    argsOf,
    absent: [0, 1],
  });
  onTestFinished(() => cluster.dispose());
  await Promise.all([cluster.begin(0), cluster.begin(1)]);
  await cluster.member(1).process?.logged("remote error: tls: bad certificate");
});
