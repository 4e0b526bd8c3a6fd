// SPDX-License-Identifier: Apache-2.0
// @module-tag thorough

import { readFileSync } from "node:fs";
import { expect, onTestFinished, test } from "vitest";
import {
  KVService,
  LeaseService,
  WatchResponse,
  WatchService,
} from "../../../src/api/gen/etcdserverpb.ts";
import { GrpcCode } from "../../../src/api/rpc-errors.ts";
import { Client } from "../../../src/client/index.ts";
import { TestAuthority } from "../../support/harness/certificates.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { startMember } from "../flags/started-member.ts";

function connect(options: ConstructorParameters<typeof Client>[0]): Client {
  const client = new Client(options);
  onTestFinished(() => client.close());
  return client;
}

test("--client-threads: calls, streams and HTTP pass through threads of their own", async () => {
  const { clientUrl } = await startMember("--client-threads=2");
  const clients = Array.from({ length: 8 }, () => connect({ endpoints: [clientUrl] }));
  const [first] = clients;
  if (first === undefined) return;

  const connection = await first.connected();
  const watch = connection.duplexStream(WatchService.watch.path, {});
  const key = "a/";
  watch.write(WatchService.watch.request.encode({ createRequest: { key, rangeEnd: "a0" } }));
  const answers = watch[Symbol.asyncIterator]();
  const next = async () => WatchResponse.decode((await answers.next()).value ?? new Uint8Array(0));
  expect((await next()).created).toBe(true);

  const value = Buffer.alloc(700_000, 7);
  await Promise.all(
    clients.map((client, at) => client.call(KVService.put, { key: `a/${at}`, value })),
  );
  let events = 0;
  while (events < clients.length) events += (await next()).events.length;
  watch.cancel();
  const range = { key, rangeEnd: "a0" };
  for (const client of clients) {
    const { kvs } = await client.call(KVService.range, range);
    expect(kvs.map((kv) => value.equals(kv.value))).toEqual(clients.map(() => true));
  }

  const late = first.call(KVService.range, range, { deadlineMs: Date.now() - 1 });
  await expect(late).rejects.toMatchObject({ code: GrpcCode.deadlineExceeded });
  const refused = first.call(LeaseService.leaseRevoke, { ID: 5n });
  await expect(refused).rejects.toThrow("requested lease not found");

  const health = await fetch(`${clientUrl}/health`);
  expect(await health.text()).toBe('{"health":"true","reason":""}');
  const body = JSON.stringify({ key: Buffer.from("a/0").toString("base64"), count_only: true });
  const counted = await fetch(`${clientUrl}/v3/kv/range`, { method: "POST", body });
  expect(await counted.json()).toMatchObject({ count: "1" });
});

test("--client-threads with TLS: the caller's certificate counts", async () => {
  const directory = tempDir();
  const authority = await TestAuthority.create("threads", directory);
  const server = await authority.issue("server");
  const own = await authority.issue("root");
  const { clientUrl } = await startMember(
    "--client-threads=1",
    "--listen-client-urls=https://127.0.0.1:0",
    "--advertise-client-urls=https://127.0.0.1:0",
    `--cert-file=${server.certFile}`,
    `--key-file=${server.keyFile}`,
    `--trusted-ca-file=${authority.caFile}`,
    "--client-cert-auth",
  );
  expect(clientUrl).toMatch(/^https:/);

  const authorities = readFileSync(authority.caFile);
  const certificate = readFileSync(own.certFile);
  const tls = { authorities, certificate, key: readFileSync(own.keyFile) };
  const client = connect({ endpoints: [clientUrl], tls });
  await client.call(KVService.put, { key: "a", value: "b" });
  const stranger = connect({ endpoints: [clientUrl], tls: { authorities } });
  const refused = stranger.call(KVService.range, { key: "a" }, { deadlineMs: Date.now() + 2000 });
  await expect(refused).rejects.toMatchObject({
    details: expect.stringMatching(/certificate required|server preface: EOF/),
  });
});
