// SPDX-License-Identifier: Apache-2.0

import { once } from "node:events";
import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { CLUSTER_ID_HEADER } from "./headers.ts";
import { PeerClient } from "./peer-request.ts";
import { fetchStrangersCluster } from "./remote-cluster.ts";

/** Asks a stranger that names its URL `repeats` times, and responds with `write`. */
async function askStranger(
  write: (response: ServerResponse) => void,
  totalMs: number,
  repeats = 1,
) {
  let requests = 0;
  const server = createServer((_, response) => {
    requests++;
    write(response.setHeader(CLUSTER_ID_HEADER, "7"));
  }).listen(0, "127.0.0.1");
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const cluster = await fetchStrangersCluster(new PeerClient(), Array(repeats).fill(url), totalMs);
  return { clusterId: cluster?.clusterId, requests };
}

test.for([
  [1000, 7n],
  [100_000, undefined],
] as const)("a stranger's list of %i bytes gives the cluster %s", async ([bytes, clusterId]) => {
  const asked = await askStranger((response) => response.end("[]".padEnd(bytes)), 10_000);
  expect(asked.clusterId).toBe(clusterId);
});

test("a stranger's response that never ends is given up", async () => {
  const trickle = (response: ServerResponse): void => {
    const timer = setInterval(() => response.write(" "), 10);
    response.on("close", () => clearInterval(timer));
  };
  expect((await askStranger(trickle, 300)).clusterId).toBeUndefined();
});

test("only a few of a stranger's URLs are asked", async () => {
  expect((await askStranger((response) => response.end(), 10_000, 50)).requests).toBe(4);
});
