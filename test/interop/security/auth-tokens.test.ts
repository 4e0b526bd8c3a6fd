// SPDX-License-Identifier: Apache-2.0
// @module-tag clients
//
// Tokens of etcd and ours in one cluster: a token from one member is valid at all.

import { expect, test } from "vitest";
import { AuthService, KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { SIGN_METHODS, writeJwtKeys } from "../../../src/server/auth/testing/jwt-key-files.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { etcdxCommand, genuineCommand } from "../../support/harness/server-command.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";

const genuine = genuineCommand();
const ours = etcdxCommand();

const ROOT = { name: "root", password: "secret" };
const KEY = { key: Buffer.from("k") };

async function tokensGoRound(authToken: string): Promise<void> {
  if (genuine === undefined || ours === undefined) return;
  const args = ["--bcrypt-cost=4", `--auth-token=${authToken}`];
  const cluster = await TestCluster.start([genuine, ours], tempDir(), { args });
  try {
    await cluster.ask(1, async (client) => {
      await client.unary(AuthService.userAdd, ROOT);
      await client.unary(AuthService.userGrantRole, { user: "root", role: "root" });
      await client.unary(AuthService.authEnable, {});
    });
    for (const from of [0, 1]) {
      const { token } = await cluster.ask(from, (client) =>
        client.unary(AuthService.authenticate, ROOT),
      );
      for (const to of [0, 1]) {
        const metadata = { token };
        await cluster.ask(to, async (client) => {
          // etcd rejects a simple token until it has applied its login. This one is applied later.
          await client.unary(AuthService.authenticate, ROOT);
          await client.unary(KVService.put, KEY, { metadata });
          expect((await client.unary(KVService.range, KEY, { metadata })).kvs).toHaveLength(1);
        });
      }
    }
  } finally {
    await cluster.dispose();
  }
}

test("simple tokens are known to all members", () => tokensGoRound("simple"));

test.each(SIGN_METHODS)("%s is understood both ways", (signMethod) => {
  const { publicKeyFile, privateKeyFile } = writeJwtKeys(tempDir(), signMethod);
  const publicKey = publicKeyFile === undefined ? "" : `,pub-key=${publicKeyFile}`;
  return tokensGoRound(`jwt,sign-method=${signMethod},priv-key=${privateKeyFile}${publicKey}`);
});
