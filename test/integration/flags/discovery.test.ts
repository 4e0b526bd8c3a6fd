// SPDX-License-Identifier: Apache-2.0
// @module-tag slow
//
// New members that use a running cluster for discovery, with the options that this cluster
// requires.

import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { AuthService, ClusterService, KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { TestAuthority } from "../../support/harness/certificates.ts";
import { freePort } from "../../support/harness/free-port.ts";
import { GrpcClient } from "../../support/harness/grpc-client.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { startMember } from "./started-member.ts";

afterEach(() => vi.restoreAllMocks());

/**
 * Starts a cluster for the discovery of one new member, with TLS; returns its address and a client.
 */
async function startRegistry(flags: readonly string[]): Promise<[string, GrpcClient]> {
  const [secure, plain] = [await freePort(), await freePort()];
  const urls = `https://127.0.0.1:${secure},http://127.0.0.1:${plain}`;
  await startMember(`--listen-client-urls=${urls}`, ...flags);
  const client = new GrpcClient(`127.0.0.1:${plain}`);
  onTestFinished(() => client.close());
  const key = Buffer.from("/_etcd/registry/tok/_config/size");
  await client.unary(KVService.put, { key, value: Buffer.from("1") });
  return [`127.0.0.1:${secure}`, client];
}

test("members meet where and as whom the flags of discovery say", async () => {
  const authority = await TestAuthority.create("registry", tempDir());
  const { certFile, keyFile } = await authority.issue("server");
  const own = await authority.issue("");
  const [endpoint, registry] = await startRegistry([
    `--cert-file=${certFile}`,
    `--key-file=${keyFile}`,
    `--trusted-ca-file=${authority.caFile}`,
    "--client-cert-auth",
  ]);
  await registry.unary(AuthService.userAdd, { name: "root", password: "secret" });
  await registry.unary(AuthService.roleAdd, { name: "root" });
  await registry.unary(AuthService.userGrantRole, { user: "root", role: "root" });
  await registry.unary(AuthService.authEnable, {});
  const flags = [
    "--discovery-token=tok",
    `--discovery-endpoints=https://${endpoint}`,
    `--discovery-cacert=${authority.caFile}`,
    `--discovery-cert=${own.certFile}`,
    `--discovery-key=${own.keyFile}`,
    "--discovery-user=root",
    "--discovery-password=secret",
  ];
  const { client } = await startMember("--name=found", ...flags);
  const { members } = await client.unary(ClusterService.memberList, {});
  expect(members.map(({ name }) => name)).toEqual(["found"]);
});

test("--discovery-insecure-transport and --discovery-insecure-skip-tls-verify", async () => {
  const [endpoint] = await startRegistry(["--auto-tls"]);
  const place = ["--discovery-token=tok", `--discovery-endpoints=${endpoint}`];
  const fast = "--discovery-request-timeout=300ms";
  await expect(startMember(...place, fast)).rejects.toThrow("failed to join discovery cluster");
  const secure = [...place, "--discovery-insecure-transport=false"];
  await expect(startMember(...secure, fast)).rejects.toThrow("failed to join discovery cluster");
  await startMember(...secure, "--discovery-insecure-skip-tls-verify");
});

/**
 * Starts a server that sends HTTP/2 settings and nothing else; `closed` resolves when a connection
 * closes.
 */
async function startSilent(): Promise<{ endpoint: string; closed: Promise<"closed"> }> {
  const closed = Promise.withResolvers<"closed">();
  const server = createServer((socket) => {
    const settings = Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0, 0, 0, 0, 4, 1, 0, 0, 0, 0]);
    socket.on("error", () => {}).on("close", () => closed.resolve("closed"));
    socket.resume().write(settings);
  });
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  return { endpoint: `127.0.0.1:${port}`, closed: closed.promise };
}

test.each([
  ["--discovery-request-timeout"],
  ["--discovery-dial-timeout", "--discovery-user=root:secret"],
])("%s ends the wait for a cluster that is silent", async (flag, ...flags) => {
  const { endpoint } = await startSilent();
  const place = ["--discovery-token=tok", `--discovery-endpoints=${endpoint}`, ...flags];
  const ended: string[] = [];
  const waits = ["1500ms", "100ms"].map(async (time) => {
    const starting = startMember(...place, `${flag}=${time}`);
    await expect(starting).rejects.toThrow("failed to join discovery cluster");
    ended.push(time);
  });
  await Promise.all(waits);
  expect(ended).toEqual(["100ms", "1500ms"]);
});

test("--discovery-keepalive-time and --discovery-keepalive-timeout give up a silent connection", async () => {
  const { endpoint, closed } = await startSilent();
  const setInterval = vi.spyOn(globalThis, "setInterval");
  const starting = startMember(
    "--discovery-token=tok",
    `--discovery-endpoints=${endpoint}`,
    "--discovery-keepalive-time=12s",
    "--discovery-keepalive-timeout=50ms",
    "--discovery-request-timeout=1500ms",
  );
  const ended = starting.then(
    () => "started",
    () => "refused",
  );
  const [ping] = await vi.waitFor(() => {
    const timer = setInterval.mock.calls.find(([, everyMs]) => everyMs === 12_000);
    if (timer === undefined) throw new Error("nothing is to be pinged");
    return timer;
  }, 60_000);
  setInterval.mockRestore();
  // It pings only while a request is in flight, and that may not have been sent yet.
  const pings = globalThis.setInterval(ping, 10);
  onTestFinished(() => clearInterval(pings));
  expect(await Promise.race([closed, ended])).toBe("closed");
  expect(await ended).toBe("refused");
});
