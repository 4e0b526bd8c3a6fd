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

/** A response is an object, the status of an error, or the cause of a 403. */
type Response = object | number | string;

test.each<[string, Response, Response, number, string]>([
  ["a StatefulSet with one replica", LIVE, 409, 3600, "unknown"],
  ["no StatefulSet", 404, 403, 3600, "deleted"],
  ["a StatefulSet that is being deleted", DELETING, 409, 3600, "deleted"],
  ["no replicas", { ...LIVE, spec: { replicas: 0 } }, 409, 3600, "deleted"],
  ["a namespace that is being deleted", LIVE, "NamespaceTerminating", 3600, "deleted"],
  ["an eviction that is forbidden otherwise", LIVE, "DisruptionBudget", 3600, "unknown"],
  ["a pod whose object is gone", LIVE, 404, 3600, "unknown"],
  ["a rejected token", 401, 401, 3600, "revoked"],
  ["an expired token", 401, 401, -1, "unknown"],
  ["no permissions", 403, 403, 3600, "unknown"],
  ["a failing API", 500, 503, 3600, "unknown"],
])("a pod's fate with %s", async (_, set, eviction, validSeconds, fate) => {
  const accountDir = tempDir();
  const ca = await TestAuthority.create("api", accountDir);
  const { certFile, keyFile } = await ca.issue("server", { hosts: ["127.0.0.1"] });
  const claims = JSON.stringify({ exp: Date.now() / 1000 + validSeconds });
  writeFileSync(join(accountDir, "token"), `a.${Buffer.from(claims).toString("base64url")}.b`);
  writeFileSync(join(accountDir, "namespace"), "ns");
  copyFileSync(ca.caFile, join(accountDir, "ca.crt"));
  const responses: Record<string, Response> = {
    "/apis/apps/v1/namespaces/ns/statefulsets/etcd": set,
    "/api/v1/namespaces/ns/pods/etcd-1/eviction?dryRun=All": eviction,
  };
  const tls = { cert: readFileSync(certFile), key: readFileSync(keyFile) };
  const server = createServer(tls, ({ url = "" }, response) => {
    const body = responses[url] ?? 400;
    if (typeof body === "string") {
      response.writeHead(403).end(JSON.stringify({ details: { causes: [{ reason: body }] } }));
    } else response.writeHead(typeof body === "number" ? body : 200).end(JSON.stringify(body));
  });
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const port = `${(server.address() as AddressInfo).port}`;
  const api = new KubernetesApi({ host: "127.0.0.1", port, accountDir });
  expect(await podFate(api, "etcd-1")).toBe(fate);
});
