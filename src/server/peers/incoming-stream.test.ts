// SPDX-License-Identifier: Apache-2.0

import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { silentLogger } from "../../base/contracts/logger.ts";
import { createMessage, type Message, MessageType } from "../../core/raft/index.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { frameOf } from "./frames.ts";
import { IncomingStream } from "./incoming-stream.ts";
import { PeerClient } from "./peer-request.ts";
import { PeerStatus } from "./peer-status.ts";

const HEAD = "HTTP/1.1 200 OK\r\nX-Server-Version: 3.7.4\r\n";
const CHUNKED = `${HEAD}Transfer-Encoding: chunked\r\n\r\n`;
const message = createMessage({ type: MessageType.MsgHeartbeat, from: 2n, to: 1n, commit: 10 });
const frame = Buffer.from(frameOf("message", message)).toString("latin1");
const chunk = (text: string): string => `${text.length.toString(16)}\r\n${text}\r\n`;

/** What a stream reports of one connection, once it has dialled again. */
async function outcome(respond: (socket: Socket) => void, readTimeoutMs = 60_000) {
  const again = Promise.withResolvers<void>();
  let connections = 0;
  const server = createServer({ noDelay: true }, (socket) => {
    socket.on("error", () => {});
    if (++connections > 1) again.resolve();
    else socket.once("data", () => respond(socket));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const urls = () => [`http://127.0.0.1:${(server.address() as AddressInfo).port}`];
  const seen = { messages: [] as Message[], failures: 0, events: [] as string[] };
  const ignore = (): void => {};
  const about = { id: 2n, urls, clock: systemClock, logger: silentLogger, changed: ignore };
  const options = {
    client: new PeerClient({ readTimeoutMs }),
    own: { memberId: 1n, clusterId: 3n, peerUrls: [] },
    peerId: 2n,
    urls,
    status: new PeerStatus(about),
    receive: (each: Message) => void seen.messages.push(each),
    receiveRenewals: ignore,
    received: ignore,
    receiveFailed: () => void seen.failures++,
    removed: ignore,
  };
  const stream = new IncomingStream("message", options, (event) => void seen.events.push(event));
  onTestFinished(() => {
    stream.stop();
    server.close();
  });
  await again.promise;
  return seen;
}

const twice = { messages: [message, message], failures: 0, events: ["established", "lost"] };

test.each([
  ["chunks", `${CHUNKED}${chunk(frame + frame.slice(0, 5))}${chunk(frame.slice(5))}`],
  ["a body without chunks", `${HEAD}\r\n${frame}${frame}`],
  ["an interim response", `HTTP/1.1 103 Early Hints\r\n\r\n${CHUNKED}${chunk(frame + frame)}`],
])("messages arrive that follow the header at once, with %s", async (_name, text) => {
  expect(await outcome((socket) => socket.end(text, "latin1"))).toEqual(twice);
});

test("a header and messages may arrive byte by byte", async () => {
  const respond = async (socket: Socket): Promise<void> => {
    for (const byte of `${CHUNKED}${chunk(frame + frame)}`) {
      socket.write(byte, "latin1");
      await nextTurn();
    }
    socket.end();
  };
  expect(await outcome((socket) => void respond(socket))).toEqual(twice);
});

test("the last chunk ends a stream whose connection stays open", async () => {
  const text = `${CHUNKED}${chunk(frame + frame)}0\r\n\r\n`;
  expect(await outcome((socket) => socket.write(text, "latin1"))).toEqual(twice);
});

test.each([
  ["chunk", "zz\r\n"],
  ["frame", chunk("\xff".repeat(8))],
])("an invalid %s ends the stream, and nothing after it is read", async (_name, invalid) => {
  const text = `${CHUNKED}${chunk(frame + frame)}${invalid}${chunk(frame)}`;
  expect(await outcome((socket) => socket.write(text, "latin1"))).toEqual({
    ...twice,
    failures: 1,
  });
});

test("a peer that stalls in a message is dialled again", async () => {
  const text = `${CHUNKED}${chunk(frame.slice(0, -1))}`;
  const { messages } = await outcome((socket) => socket.write(text, "latin1"), 200);
  expect(messages).toEqual([]);
});

test("a response that is not HTTP is dialled again", async () => {
  const { events } = await outcome((socket) => socket.write(`SSH-2.0\r\n${CHUNKED}`));
  expect(events).toEqual([]);
});
