// SPDX-License-Identifier: Apache-2.0

import { once } from "node:events";
import { createServer, get, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { silentLogger } from "../../base/contracts/logger.ts";
import { requestHeaders } from "./headers.ts";
import { RaftRoutes } from "./raft-routes.ts";
import type { Transport } from "./transport.ts";

const identity = (memberId: bigint) => ({ memberId, clusterId: 9n, peerUrls: [] });

test.each([
  ["page.example:2380", 421],
  ["OWN.example:2380", 200],
  ["localhost", 200],
  ["[::1]:2380", 200],
])("a stream for the host %s gets the status %i", async (host, status) => {
  const transport: Partial<Transport> = {
    own: identity(1n),
    heardFrom: () => {},
    isPeer: () => true,
    attach: (_id, _kind, response: ServerResponse) => void response.end(),
  };
  const { stream } = new RaftRoutes({
    transport: transport as Transport,
    isRemoved: () => false,
    receive: () => {},
    ownHosts: () => ["own.example"],
    logger: silentLogger,
    requestBytesMax: 1,
  });
  const server = createServer((request, response) => {
    void stream(request, response, new URLSearchParams());
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/raft/stream/msgapp/2`;
  const headers = { ...requestHeaders(identity(2n), 1n), host };
  const [response] = await once(get(url, { headers, agent: false }), "response");
  expect(response.resume().statusCode).toBe(status);
});
