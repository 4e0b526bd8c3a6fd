// SPDX-License-Identifier: Apache-2.0
// @module-tag consensus
//
// A member that has lost its disk comes back by itself, with TLS between members and users enabled.

import { rmSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import { AuthService, ClusterService } from "../../../src/api/gen/etcdserverpb.ts";
import { TestAuthority } from "../../support/harness/certificates.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { orLeftOut } from "../../support/harness/left-out.ts";
import { etcdxCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { isThorough } from "../../support/harness/thorough.ts";

const etcdx = etcdxCommand();
const ROOT = { name: "root", password: "p" };

// The pods of the manifests do so without TLS and users.
test.runIf(orLeftOut(isThorough, "THOROUGH=1 runs it"))(
  "--rejoin: a member without its data becomes a new voter",
  async () => {
    const directory = tempDir();
    const authority = await TestAuthority.create("authority", directory);
    const security = { ...(await authority.issue("member")), caFile: authority.caFile };
    const options = { security, args: ["--rejoin"] };
    const cluster = await TestCluster.start([etcdx, etcdx, etcdx], directory, options);
    onTestFinished(() => cluster.dispose());
    await cluster.ask(0, async (client) => {
      await client.unary(AuthService.userAdd, ROOT);
      await client.unary(AuthService.userGrantRole, { user: "root", role: "root" });
      await client.unary(AuthService.authEnable, {});
    });
    await cluster.kill(2);
    rmSync(cluster.member(2).dataDir, { recursive: true });
    await cluster.run(2);
    // A login is a log entry, so it needs the new member's vote.
    await cluster.kill(1);
    await cluster.until("a quorum", () =>
      cluster.ask(0, (client) => client.unary(AuthService.authenticate, ROOT)),
    );
    const { members } = await cluster.ask(0, async (client) => {
      const { token } = await client.unary(AuthService.authenticate, ROOT);
      return client.unary(ClusterService.memberList, {}, { metadata: { token } });
    });
    expect(members.map(({ ID }) => ID.toString(16))).toContainEqual(
      expect.stringMatching(/^accede/),
    );
  },
);
