// SPDX-License-Identifier: Apache-2.0

import { readFileSync } from "node:fs";
import { get } from "node:https";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import {
  type CertificateFiles,
  TestAuthority,
} from "../../../test/support/harness/certificates.ts";
import { tempDir } from "../../../test/support/harness/temp-dir.ts";
import { tlsConfigOf } from "../../../test/support/harness/tls-config.ts";
import { KVService } from "../../api/gen/etcdserverpb.ts";
import { Client } from "../../client/index.ts";
import { serve } from "../h2/testing/served-endpoint.ts";
import { startProxy } from "./testing/start-proxy.ts";

const plainTls = tlsConfigOf({ certFile: "", keyFile: "" }, "", {
  clientCertAuth: false,
  skipsAddressCheck: true,
});

function towards(port: number, caFile: string, own: CertificateFiles) {
  const { certFile, keyFile } = own;
  const readTls = () => ({
    authorities: readFileSync(caFile),
    certificate: readFileSync(certFile),
    key: readFileSync(keyFile),
  });
  const endpoints = [`127.0.0.1:${port}`];
  return { cluster: { endpoints, client: {}, certFile, readTls, syncIntervalMs: 0 } };
}

/** A proxy that requires certificates, for a secured cluster. */
async function securedCluster(directory: string) {
  const authority = await TestAuthority.create("ca", directory);
  const { caFile: trustedCaFile } = authority;
  const cluster = await serve({
    [KVService.put.path]: {
      kind: "unary",
      handler: (call) => call.respond(KVService.put.response.encode({})),
    },
  });
  const tls = { ...plainTls, ...(await authority.issue("server")), trustedCaFile };
  const { port } = await startProxy([`127.0.0.1:${cluster.port}`], { tls });
  return { authority, port };
}

test("connections to the cluster and of clients are secured, and HTTP shares their port", async () => {
  const directory = tempDir();
  const { authority, port } = await securedCluster(directory);
  const proxy = await startProxy([], {
    ...towards(port, authority.caFile, await authority.issue("")),
    tls: { ...plainTls, isAuto: true },
    certificateDirectory: join(directory, "own"),
  });
  const ca = readFileSync(join(directory, "own/cert.pem"));
  const endpoints = [`127.0.0.1:${proxy.port}`];
  const client = new Client({ endpoints, tls: { authorities: ca } });
  onTestFinished(() => client.close());
  expect(await client.call(KVService.put, { key: ca })).toMatchObject({ prevKv: undefined });
  const status = await new Promise((resolve, reject) => {
    const url = `https://127.0.0.1:${proxy.port}/proxy/metrics`;
    get(url, { ca, agent: false }, (answer) => {
      answer.resume();
      resolve(answer.statusCode);
    }).on("error", reject);
  });
  expect(status).toBe(200);
});

test("the proxy shows the cluster no certificate with a name, whose rights all would have", async () => {
  const { authority, port } = await securedCluster(tempDir());
  const named = await authority.issue("root");
  await expect(startProxy([], towards(port, authority.caFile, named))).rejects.toThrow(
    `cert has non empty Common Name (root): ${named.certFile}`,
  );
});
