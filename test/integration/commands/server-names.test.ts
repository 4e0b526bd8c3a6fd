// SPDX-License-Identifier: Apache-2.0
// @module-tag clients

/** Which server certificates our client accepts, compared with etcd's client if that is built. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import * as grpc from "@grpc/grpc-js";
import { describe, expect, test } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { TestAuthority } from "../../support/harness/certificates.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { sampleOf } from "../../support/harness/thorough.ts";
import { FakeServer } from "./fake-server.ts";
import { type Outcome, runExactCtl, runOther } from "./run-ctl.ts";

const etcdctl = join(import.meta.dirname, "../../interop/bin/etcdctl");
/** The programs wait this long, and can name the cause only if a handshake has failed by then. */
const TIMEOUT = "--command-timeout=3s";

type Run = (words: readonly string[]) => Promise<Outcome>;
const programs: (readonly [string, Run])[] = [["ours", runExactCtl]];
if (existsSync(etcdctl)) programs.push(["etcd's", (words) => runOther([etcdctl], words)]);

const cases: readonly (readonly [name: string, hosts: string[], host: string, text: string])[] = [
  [
    "localhost",
    [],
    "localhost",
    "certificate relies on legacy Common Name field, use SANs instead",
  ],
  [
    "member",
    [],
    "localhost",
    "certificate is not valid for any names, but wanted to match localhost",
  ],
  [
    "names",
    ["localhost", "etcd.test"],
    "127.0.0.1",
    "cannot validate certificate for 127.0.0.1 because it doesn't contain any IP SANs",
  ],
  [
    "addresses",
    ["10.0.0.1", "::1"],
    "127.0.0.1",
    "certificate is valid for 10.0.0.1, ::1, not 127.0.0.1",
  ],
  [
    "others",
    ["etcd.test", "*.etcd.test"],
    "localhost",
    "certificate is valid for etcd.test, *.etcd.test, not localhost",
  ],
];

describe.each(programs)("%s", (_, run) => {
  test.each(sampleOf(cases, 2))(
    "refuses %s with names [%s] as %s",
    async (name, hosts, host, text) => {
      const authority = await TestAuthority.create("ca", tempDir());
      const { certFile, keyFile } = await authority.issue(name, { hosts });
      const pair = { cert_chain: readFileSync(certFile), private_key: readFileSync(keyFile) };
      const server = await FakeServer.start(grpc.ServerCredentials.createSsl(null, [pair]));
      server.answer(KVService.put, {});
      const endpoint = `https://${server.endpoint.replace("127.0.0.1", host)}`;
      const flags = ["--endpoints", endpoint, "--cacert", authority.caFile];
      const { code, stderr } = await run(["put", "a", "b", TIMEOUT, ...flags]);
      server.stop();
      expect(code).toBe(1);
      expect(stderr).toContain(
        `authentication handshake failed: tls: failed to verify certificate: x509: ${text}`,
      );
      expect(server.take()).toEqual([]);
    },
  );

  test("trusts what --cacert names, be it the server's own certificate", async () => {
    const authority = await TestAuthority.create("ca", tempDir());
    const { certFile, keyFile } = await authority.issue("member");
    const pair = { cert_chain: readFileSync(certFile), private_key: readFileSync(keyFile) };
    const server = await FakeServer.start(grpc.ServerCredentials.createSsl(null, [pair]));
    server.answer(KVService.put, {});
    const words = ["put", "a", "b", "--endpoints", `https://${server.endpoint}`];
    expect((await run([...words, "--cacert", certFile])).stdout).toBe("OK\n");
    const { stderr } = await run([...words, TIMEOUT]);
    server.stop();
    expect(stderr).toContain(
      "tls: failed to verify certificate: x509: certificate signed by unknown authority",
    );
  });
});
