// SPDX-License-Identifier: Apache-2.0

import { once } from "node:events";
import { readFileSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { createServer } from "node:tls";
import { expect, onTestFinished, test } from "vitest";
import { TestAuthority } from "../../../test/support/harness/certificates.ts";
import { useSrvRecords } from "../../../test/support/harness/srv-records.ts";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { boolFlag, FlagValues, textFlag } from "../../cli/flags/flag.ts";
import { discoveredServers } from "./discovery.ts";

const record = useSrvRecords();

/** Starts a server with a certificate of this authority; returns its port. */
async function secured(authority: TestAuthority): Promise<number> {
  const { certFile, keyFile } = await authority.issue("server");
  const server = createServer({ cert: readFileSync(certFile), key: readFileSync(keyFile) });
  server.on("tlsClientError", () => {});
  server.listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

test("a program in front of a cluster takes only discovered servers that it can trust", async () => {
  const trusted = await TestAuthority.create("trusted", tempDir());
  const strange = await TestAuthority.create("strange", tempDir());
  const good = await secured(trusted);
  record("_etcd-client-ssl._tcp.etcd.example", good, await secured(strange));
  record("_etcd-client._tcp.etcd.example", 9);
  const values = new FlagValues({
    "discovery-srv": textFlag("", { value: "etcd.example" }),
    "discovery-srv-name": textFlag(""),
    "insecure-discovery": boolFlag(""),
  });
  const found = await discoveredServers(values, trusted.caFile);
  expect(found.map(({ url }) => url)).toEqual([`https://localhost:${good}`]);
  await expect(discoveredServers(values, "")).rejects.toThrow("no endpoints found");
  values.assign("insecure-discovery", "true");
  expect(await discoveredServers(values, "")).toHaveLength(3);
});
