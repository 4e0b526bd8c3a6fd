// SPDX-License-Identifier: Apache-2.0
// @module-tag operations
//
// The README's table of what etcd's defaults lose or expose. Each row runs with both servers.

import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { get } from "node:https";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { TestAuthority } from "../../support/harness/certificates.ts";
import { TestCluster } from "../../support/harness/cluster.ts";
import { freePort } from "../../support/harness/free-port.ts";
import { etcdxCommand, type ServerCommand } from "../../support/harness/server-command.ts";
import { ServerProcess } from "../../support/harness/server-process.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { ETCD, POLL } from "../observer/observed-cluster.ts";

const [KEY, SECRET] = [Buffer.from("order"), "hunter2"];

async function three(command: ServerCommand, ...args: readonly string[]): Promise<TestCluster> {
  const options = { args, hasDefaultTimeouts: true };
  const cluster = await TestCluster.start([command, command, command], tempDir(), options);
  onTestFinished(() => cluster.dispose());
  await cluster.lead(0);
  return cluster;
}

async function one(command: ServerCommand, ...args: readonly string[]): Promise<ServerProcess> {
  const server = await ServerProcess.start(command, { args });
  onTestFinished(() => server.dispose());
  return server;
}

const put = (cluster: TestCluster) =>
  cluster.ask(0, (client) => client.unary(KVService.put, { key: KEY, value: Buffer.from(SECRET) }));

const isLost = (cluster: TestCluster, at: number) =>
  cluster.ask(at, async (client) => {
    const { count } = await client.unary(KVService.range, { key: KEY }, { deadlineMs: 1000 });
    return count === 0;
  });

async function wipedMember(command: ServerCommand): Promise<boolean> {
  const cluster = await three(command, "--log-level=info");
  await cluster.kill(2);
  await put(cluster);
  await Promise.all([cluster.kill(0), cluster.kill(1)]);
  rmSync(cluster.member(1).dataDir, { recursive: true });
  await cluster.begin(1);
  // etcd asks its peers once, at its start.
  await cluster.until(
    "a start",
    async () =>
      /starting local member|waiting to/.exec(cluster.member(1).process?.log ?? "") ?? undefined,
  );
  await cluster.begin(2);
  const outcome = await cluster.until("a result or a wait", async () =>
    cluster.member(1).process?.log.includes("waiting to") ? "waits" : isLost(cluster, 2),
  );
  if (outcome !== "waits") return outcome;
  await cluster.begin(0);
  return cluster.until("a result", () => isLost(cluster, 2));
}

async function forcedStart(command: ServerCommand): Promise<boolean> {
  const cluster = await three(command, "--backend-batch-interval=1m");
  await put(cluster);
  await Promise.all([0, 1, 2].map((at) => cluster.kill(at)));
  await cluster.begin(0, ["--force-new-cluster"]);
  return cluster.until("a result", () => isLost(cluster, 0));
}

async function misplacedKey(command: ServerCommand): Promise<boolean> {
  const [folder, client, peer] = [tempDir(), await freePort(), await freePort()];
  const authority = await TestAuthority.create("ca", folder);
  const { certFile, keyFile } = await authority.issue("server", { hosts: ["127.0.0.1"] });
  const [url, file] = [`https://127.0.0.1:${client}`, join(folder, "etcd.yml")];
  const settings = {
    "data-dir": join(folder, "data"),
    "listen-client-urls": url,
    "advertise-client-urls": url,
    "listen-peer-urls": `http://127.0.0.1:${peer}`,
    "client-transport-security": { "cert-file": certFile, "key-file": keyFile },
    "client-cert-auth": true,
    "trusted-ca-file": authority.caFile,
  };
  writeFileSync(file, JSON.stringify(settings));
  const server = await ServerProcess.begin(command, {
    ports: { client, peer },
    dataDir: settings["data-dir"],
    args: [`--config-file=${file}`],
  });
  onTestFinished(() => server.dispose());
  const admits = () =>
    new Promise<boolean>((resolve) => {
      const ca = readFileSync(authority.caFile);
      get(`${url}/version`, { ca, agent: false }, (response) =>
        resolve(response.resume().statusCode === 200),
      ).on("error", () => resolve(false));
    });
  await expect.poll(async () => server.hasExited || (await admits()), POLL).toBe(true);
  if (server.hasExited) expect(server.log).toContain("client-transport-security.client-cert-auth");
  return !server.hasExited;
}

async function webPage(command: ServerCommand): Promise<boolean> {
  const { url } = await one(command);
  const body = JSON.stringify({ key: KEY.toString("base64") });
  const headers = { origin: "https://site.example", "content-type": "text/plain" };
  return (await fetch(`${url}/v3/kv/deleterange`, { method: "POST", headers, body })).ok;
}

async function commandLine(command: ServerCommand): Promise<boolean> {
  const { url } = await one(command, `--discovery-password=${SECRET}`);
  return (await (await fetch(`${url}/debug/vars`)).text()).includes(SECRET);
}

test.each([
  ["a member that has lost its disk votes, and a write is lost", wipedMember],
  ["--force-new-cluster drops a write", forcedStart],
  ["a misplaced client-cert-auth admits everybody", misplacedKey],
  ["a web page can delete keys", webPage],
  ["a password in a flag is served without a login", commandLine],
])("only with etcd, %s", async (_, isHarmed) => {
  expect({ etcd: await isHarmed(ETCD), etcdx: await isHarmed(etcdxCommand()) }).toEqual({
    etcd: true,
    etcdx: false,
  });
});
