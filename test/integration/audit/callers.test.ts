// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { readFileSync } from "node:fs";
import { credentials } from "@grpc/grpc-js";
import { expect, onTestFinished, test } from "vitest";
import { AuthService as Auth, KVService as Kv } from "../../../src/api/gen/etcdserverpb.ts";
import { TestAuthority } from "../../support/harness/certificates.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { isThorough } from "../../support/harness/thorough.ts";
import { startAudited } from "./audited-member.ts";

test.each(isThorough ? [0, 2] : [0])(
  "a certificate names the user, with %i threads",
  async (threads) => {
    const authority = await TestAuthority.create("audit", tempDir());
    const [server, own] = [await authority.issue("server"), await authority.issue("root")];
    const member = await startAudited(
      `--client-threads=${threads}`,
      "--listen-client-urls=https://127.0.0.1:0",
      "--advertise-client-urls=https://127.0.0.1:0",
      `--cert-file=${server.certFile}`,
      `--key-file=${server.keyFile}`,
      `--trusted-ca-file=${authority.caFile}`,
      "--client-cert-auth",
    );
    const tls = credentials.createSsl(
      readFileSync(authority.caFile),
      readFileSync(own.keyFile),
      readFileSync(own.certFile),
    );
    const client = new GrpcClient(`localhost:${new URL(member.clientUrl).port}`, tls);
    onTestFinished(() => client.close());
    await client.unary(Auth.userAdd, { name: "root", options: { noPassword: true } });
    await client.unary(Auth.userGrantRole, { user: "root", role: "root" });
    await client.unary(Auth.authEnable, {});
    await client.unary(Kv.deleteRange, { key: "a" });
    client.close();
    const records = await member.records();
    expect(records.map(({ op, user, certificate }) => [op, user, certificate])).toEqual([
      ["user.add", undefined, "root"],
      ["user.grant-role", undefined, "root"],
      ["auth.enable", "root", "root"],
      ["delete", "root", "root"],
    ]);
  },
);

test("every write that commits is recorded, however early its client gives up", async () => {
  const member = await startAudited(`--client-threads=${isThorough ? 2 : 0}`);
  const { client } = member;
  await client.unary(Kv.range, { key: "k" });
  const put = (at: number) => client.unary(Kv.put, { key: `k${at}` }, { deadlineMs: 1 + at });
  await Promise.allSettled(Array.from({ length: 100 }, (_, at) => put(at)));
  await client.unary(Kv.put, { key: "k" });
  const { kvs } = await client.unary(Kv.range, { key: "k", rangeEnd: "l" });
  const records = await member.records();
  for (const { key, modRevision: revision } of kvs) {
    const fields = { key: Buffer.from(key).toString(), revision, result: "ok" };
    expect(records).toContainEqual(expect.objectContaining(fields));
  }
});
