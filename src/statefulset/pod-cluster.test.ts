// SPDX-License-Identifier: Apache-2.0

import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { PodCluster } from "./pod-cluster.ts";

test("only existing pods are probed, and the error says why each is not ready", async () => {
  let requests = 0;
  const server = createServer((_, response) => {
    requests++;
    response.writeHead(503).end();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const unready = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const metricsUrls = [unready, "http://", unready];
  const options = { metricsUrls, peerUrls: [], clientUrls: [], tlsDir: "", passwordFile: "" };
  await expect(new PodCluster(options).members(2)).rejects.toThrow(
    "no pod is ready; pod 0: /readyz responds with 503; pod 1: no host in http://",
  );
  expect(requests).toBe(1);
});
