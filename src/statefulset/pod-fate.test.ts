// SPDX-License-Identifier: Apache-2.0

import { once } from "node:events";
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { TestAuthority } from "../../test/support/harness/certificates.ts";
import { tempDir } from "../../test/support/harness/temp-dir.ts";
import { KubernetesApi } from "./kubernetes-api.ts";
import { podFate } from "./pod-fate.ts";

const LIVE = { metadata: {}, spec: { replicas: 1 } };
const DELETING = { metadata: { deletionTimestamp: "2027-01-31T23:59:00Z" } };

// A number is the status of an error.
test.each<[string, object | number, number, string]>([
  ["a StatefulSet with one replica", LIVE, 3600, "unknown"],
  ["no StatefulSet", 404, 3600, "deleted"],
  ["a StatefulSet that is being deleted", DELETING, 3600, "deleted"],
  ["no replicas", { ...LIVE, spec: { replicas: 0 } }, 3600, "deleted"],
  ["a rejected token", 401, 3600, "revoked"],
  ["an expired token", 401, -1, "unknown"],
  ["no permissions", 403, 3600, "unknown"],
  ["a failing API", 500, 3600, "unknown"],
])("a pod's fate with %s", async (_, set, validSeconds, fate) => {
  const accountDir = tempDir();
  const ca = await TestAuthority.create("api", accountDir);
  const { certFile, keyFile } = await ca.issue("server", { hosts: ["127.0.0.1"] });
  const claims = JSON.stringify({ exp: Date.now() / 1000 + validSeconds });
  writeFileSync(join(accountDir, "token"), `a.${Buffer.from(claims).toString("base64url")}.b`);
  writeFileSync(join(accountDir, "namespace"), "ns");
  copyFileSync(ca.caFile, join(accountDir, "ca.crt"));
  const tls = { cert: readFileSync(certFile), key: readFileSync(keyFile) };
  const server = createServer(tls, ({ url }, response) => {
    const body = url === "/apis/apps/v1/namespaces/ns/statefulsets/etcd" ? set : 400;
    response.writeHead(typeof body === "number" ? body : 200).end(JSON.stringify(body));
  });
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const port = `${(server.address() as AddressInfo).port}`;
  const api = new KubernetesApi({ host: "127.0.0.1", port, accountDir });
  expect(await podFate(api, "etcd-1")).toBe(fate);
});
