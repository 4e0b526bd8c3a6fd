// SPDX-License-Identifier: Apache-2.0
// @module-tag operations

import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { readSetup } from "../../../src/commands/observe/setup-file.ts";
import { TestAuthority } from "../../support/harness/certificates.ts";
import { freeSeries } from "../../support/harness/free-port.ts";
import { tempDir } from "../../support/harness/temp-dir.ts";
import { runEtcdx } from "../etcdx-process.ts";
import { ETCD, ObservedCluster, POLL } from "./observed-cluster.ts";

const WITHHELD = "this observer serves no keys or snapshots";

test("each start asks whether the voters demand client certificates", async () => {
  const { certFile, keyFile } = await (await TestAuthority.create("ca", tempDir())).issue("voter");
  // The voter advertises this port, whose policy can change without a restart, and a closed one.
  const files = { cert: readFileSync(certFile), key: readFileSync(keyFile), requestCert: true };
  const server = createServer(files, (_, response) => response.end());
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const ports = [(server.address() as AddressInfo).port, await freeSeries()];
  const args = [`--advertise-client-urls=${ports.map((port) => `https://127.0.0.1:${port}`)}`];
  const observed = await ObservedCluster.create([ETCD], { args });
  const servesKeys = async (requestCert: boolean, ...flags: string[]): Promise<boolean> => {
    Object.assign(server, { requestCert });
    await observed.start(...flags);
    const get = ["ctl", `--endpoints=${observed.endpoint}`, "get", "marked", "--consistency=s"];
    const { status } = await runEtcdx(get);
    await observed.stop();
    return status === 0;
  };
  expect(await servesKeys(true)).toBe(false);
  expect(await servesKeys(false)).toBe(true);
  expect(observed.log).not.toContain(WITHHELD);
  expect(await servesKeys(true)).toBe(false);
  expect(observed.log).toContain(WITHHELD);
  expect(readSetup(observed.dataDir)?.clientPolicy).toBeUndefined();
  expect(await servesKeys(true, `--listen-client-urls=http://${observed.endpoint}`)).toBe(true);

  expect(await servesKeys(false)).toBe(true);
  await observed.cluster.kill(0);
  observed.begin();
  await observed.logged('"level"');
  expect(readSetup(observed.dataDir)?.clientPolicy).toEqual({});
});

test("the voters' allowed host names open no keys, since a variable can restrict them further", async () => {
  const authority = await TestAuthority.create("ca", tempDir());
  const own = await authority.issue("member");
  const security = { ...own, caFile: authority.caFile };
  const hosts = "--client-cert-allowed-hostname=127.0.0.1";
  const args = [hosts, `--advertise-client-urls=https://127.0.0.1:${await freeSeries()}`];
  const observed = await ObservedCluster.create([ETCD], { security, args });
  observed.peerUrl = observed.peerUrl.replace("http:", "https:");
  const tls = [`--cacert=${security.caFile}`, `--cert=${own.certFile}`, `--key=${own.keyFile}`];
  const read = async (...flags: string[]) => {
    await observed.start(
      `--peer-cert-file=${own.certFile}`,
      `--peer-key-file=${own.keyFile}`,
      `--peer-trusted-ca-file=${security.caFile}`,
      ...flags,
    );
    const endpoint = `--endpoints=https://${observed.endpoint}`;
    const result = await runEtcdx(["ctl", endpoint, ...tls, "get", "marked", "--consistency=s"]);
    await observed.stop();
    return result;
  };
  expect((await read()).stderr).toContain(WITHHELD);
  expect(readSetup(observed.dataDir)?.clientPolicy).toEqual({ allowedHosts: "127.0.0.1" });
  expect((await read("--", hosts)).stdout).toContain("marked");
});

test("beside voters with passwords, the name in a peer's certificate reads no keys", async () => {
  const authority = await TestAuthority.create("ca", tempDir());
  const [own, root] = [await authority.issue("member"), await authority.issue("root")];
  const security = { ...own, caFile: authority.caFile };
  const args = ["--client-cert-auth=false", "--trusted-ca-file=", "--bcrypt-cost=4"];
  // The observer asks this server whether the voters accept clients without a certificate.
  const files = { cert: readFileSync(own.certFile), key: readFileSync(own.keyFile) };
  const server = createServer(files, (_, response) => response.end());
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  args.push(`--advertise-client-urls=https://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const observed = await ObservedCluster.create([ETCD], { security, args });
  observed.peerUrl = observed.peerUrl.replace("http:", "https:");
  await observed.start(
    `--peer-cert-file=${own.certFile}`,
    `--peer-key-file=${own.keyFile}`,
    `--peer-trusted-ca-file=${security.caFile}`,
  );
  const tls = [`--cacert=${security.caFile}`, `--cert=${root.certFile}`, `--key=${root.keyFile}`];
  const get = [
    "ctl",
    `--endpoints=https://${observed.endpoint}`,
    ...tls,
    "get",
    "marked",
    "--consistency=s",
  ];
  expect((await runEtcdx(get)).stdout).toContain("marked");
  for (const line of ["user add root:p", "auth enable"])
    await runEtcdx(["ctl", ...line.split(" "), `--endpoints=${observed.cluster.endpoints}`]);
  await expect.poll(async () => (await runEtcdx(get)).stderr, POLL).toContain(WITHHELD);
});
