// SPDX-License-Identifier: Apache-2.0

import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { WatchResponse } from "../../api/gen/etcdserverpb.ts";
import { StreamExchange } from "./stream-exchange.ts";

test("messages that are written in one tick get one HTTP chunk each", async () => {
  const server = createServer((_, response) => {
    const exchange = new StreamExchange(WatchResponse.typeName, response);
    for (const watchId of [1n, 2n]) exchange.onMessage(WatchResponse.encode({ watchId }));
    exchange.onEnd(14, "");
  }).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const socket = connect((server.address() as AddressInfo).port, "127.0.0.1");
  socket.write("GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n");
  const body = (await text(socket)).split("\r\n\r\n")[1] ?? "";
  expect(body.split("\r\n").filter((_, at) => at % 2 === 1)).toEqual([
    '{"result":{"watch_id":"1"}}\n',
    '{"result":{"watch_id":"2"}}\n',
    '{"error":{"code":14}}\n',
  ]);
});
