// SPDX-License-Identifier: Apache-2.0

import { once } from "node:events";
import { createServer } from "node:http";
import { type AddressInfo, connect } from "node:net";
import { PassThrough, Writable } from "node:stream";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { WatchResponse } from "../../api/gen/etcdserverpb.ts";
import { HeldBytes, type LocalCalls } from "../h2/index.ts";
import { StreamExchange, sharedTurns } from "./stream-exchange.ts";

const RESPONSE_PARTS = { statusCode: 200, headersSent: true, setHeader() {} };

function counting() {
  const held = new HeldBytes();
  return { held, calls: { held } as LocalCalls };
}

test("messages that are written in one tick get one HTTP chunk each", async () => {
  const server = createServer((_, response) => {
    const exchange = new StreamExchange(
      WatchResponse.typeName,
      response,
      counting().calls,
      sharedTurns(),
    );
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

test("unsent lines count as held until the client takes them or disconnects", async () => {
  const { held, calls } = counting();
  let take = (): void => {};
  const output = new Writable({
    write(_chunk, _encoding, done) {
      take = done;
    },
  });
  const response = Object.assign(output, RESPONSE_PARTS);
  const exchange = new StreamExchange(WatchResponse.typeName, response, calls, sharedTurns());
  const cancelReason = "r".repeat(100_000);
  const message = WatchResponse.encode({ cancelReason });
  const lineBytes = `{"result":{"cancel_reason":"${cancelReason}"}}\n`.length;

  exchange.onMessage(message);
  expect(held.total).toBe(lineBytes);
  const drained = once(response, "drain");
  take();
  await drained;
  expect(held.total).toBe(0);

  exchange.onMessage(message);
  exchange.onMessage(message);
  expect(held.total).toBe(2 * lineBytes);
  await once(response.destroy(), "close");
  expect(held.total).toBe(0);
  exchange.onMessage(message);
  expect(held.total).toBe(0);
});

test("a long message is one line with all its events", async () => {
  const response = Object.assign(new PassThrough(), RESPONSE_PARTS);
  const exchange = new StreamExchange(
    WatchResponse.typeName,
    response,
    counting().calls,
    sharedTurns(),
  );
  const values = [1, 2, 3, 4, 5].map((fill) => Buffer.alloc(150_000, fill));
  exchange.onMessage(WatchResponse.encode({ events: values.map((value) => ({ kv: { value } })) }));
  exchange.onEnd(0, "");
  const events = values.map((value) => ({ kv: { value: value.toString("base64") } }));
  expect(await text(response)).toBe(`${JSON.stringify({ result: { events } })}\n`);
});

const LONG = WatchResponse.encode({
  events: Array.from({ length: 20 }, () => ({ kv: { value: Buffer.alloc(150_000) } })),
});

test("a long message is converted one piece per turn, before later messages and the end", async () => {
  const { held, calls } = counting();
  const response = Object.assign(new PassThrough(), RESPONSE_PARTS);
  let turns = 0;
  const exchange = new StreamExchange(WatchResponse.typeName, response, calls, async () => {
    turns++;
  });
  expect(exchange.onMessage(LONG)).toBe(false);
  exchange.onMessage(WatchResponse.encode({ watchId: 7n }));
  exchange.onEnd(14, "");
  expect(response.writableLength).toBe(0);
  expect(held.total).toBeGreaterThan(4 * LONG.length);
  const [first = "", ...rest] = (await text(response)).split("\n");
  expect(JSON.parse(first).result.events).toHaveLength(20);
  expect(rest).toEqual(['{"result":{"watch_id":"7"}}', '{"error":{"code":14}}', ""]);
  expect(turns).toBeGreaterThanOrEqual(10);
  expect(held.total).toBe(0);
});

test("the stream continues once a long line is sent, and a disconnect ends its conversion", async () => {
  const { held, calls } = counting();
  const response = Object.assign(new PassThrough(), RESPONSE_PARTS);
  const exchange = new StreamExchange(WatchResponse.typeName, response, calls, sharedTurns());
  const drained = Promise.withResolvers<void>();
  exchange.onDrain = drained.resolve;
  exchange.onMessage(LONG);
  response.resume();
  await drained.promise;
  expect(held.total).toBe(0);
  exchange.onMessage(LONG);
  response.destroy();
  exchange.onReleased();
  await exchange.over;
  expect(held.total).toBe(0);
});
