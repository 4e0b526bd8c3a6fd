// SPDX-License-Identifier: Apache-2.0

import { once } from "node:events";
import { Agent, createServer, request as open } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, test } from "vitest";
import { silentLogger } from "../../base/contracts/logger.ts";
import { type Http1Endpoint, respond } from "../http/index.ts";
import { readWhole } from "./peer-request.ts";
import { createPeerServer } from "./server.ts";

const IDLE_MS = 5000;

test("a peer may be silent for seconds, and wait for the answer as long as it takes", async () => {
  const limits: (number | undefined)[] = [];
  const slow: Http1Endpoint = async (request, response) => {
    limits.push(request.socket.timeout);
    await readWhole(request, 100);
    limits.push(request.socket.timeout);
    respond(response, 200, "text/plain", "done");
  };
  const server = createPeerServer(new Map([["/slow", slow]]), silentLogger, IDLE_MS);
  const listener = createServer().removeAllListeners("connection");
  listener.on("connection", (socket) => server.emit("connection", socket));
  listener.listen(0, "127.0.0.1");
  await once(listener, "listening");
  const { port } = listener.address() as AddressInfo;
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  for (let asked = 0; asked < 2; asked++) {
    const sent = open({ host: "127.0.0.1", port, path: "/slow", method: "POST", agent });
    sent.end("a body");
    const [answer] = await once(sent, "response");
    await readWhole(answer, 100);
  }
  agent.destroy();
  listener.close();
  server.close();
  expect(limits).toEqual([IDLE_MS, 0, IDLE_MS, 0]);
});

test("a request of a web page reaches no endpoint", async () => {
  const raft: Http1Endpoint = (_, response) => respond(response, 200, "text/plain", "");
  const server = createPeerServer(new Map([["/raft", raft]]), silentLogger).listen(0, "127.0.0.1");
  await once(server, "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const post = async (headers: Record<string, string>) =>
    (await fetch(`${url}/raft`, { method: "POST", headers })).status;
  expect([await post({}), await post({ origin: url })]).toEqual([200, 403]);
  server.close();
});
