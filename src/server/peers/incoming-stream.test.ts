// SPDX-License-Identifier: Apache-2.0
// @module-tag slow

import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { setImmediate as nextTurn } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { silentLogger } from "../../base/contracts/logger.ts";
import { createMessage, type Message, MessageType } from "../../core/raft/index.ts";
import { systemClock } from "../../platform/system-clock.ts";
import { IncomingStream } from "./incoming-stream.ts";
import { PeerClient } from "./peer-request.ts";
import { PeerStatus } from "./peer-status.ts";
import { frameOf } from "./testing/frame-of.ts";

const HEAD = "HTTP/1.1 200 OK\r\nX-Server-Version: 3.7.4\r\n";
const CHUNKED = `${HEAD}Transfer-Encoding: chunked\r\n\r\n`;
const message = createMessage({ type: MessageType.MsgHeartbeat, from: 2n, to: 1n, commit: 10 });
const frame = Buffer.from(frameOf("message", message)).toString("latin1");
const chunk = (text: string): string => `${text.length.toString(16)}\r\n${text}\r\n`;

/**
 * What a stream reports of one connection, once it has dialled again. With `next`, the second
 * connection gets that response, and the report covers both.
 */
async function outcome(respond: (socket: Socket) => void, readTimeoutMs = 60_000, next?: string) {
  const again = Promise.withResolvers<void>();
  let connections = 0;
  const server = createServer({ noDelay: true }, (socket) => {
    socket.on("error", () => {});
    if (++connections === 1) socket.once("data", () => respond(socket));
    else if (connections > 2 || next === undefined) again.resolve();
    else socket.once("data", () => socket.end(next, "latin1"));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const urls = () => [`http://127.0.0.1:${(server.address() as AddressInfo).port}`];
  const seen = { messages: [] as Message[], failures: 0, events: [] as string[] };
  const ignore = (): void => {};
  const about = { id: 2n, urls, clock: systemClock, logger: silentLogger, changed: ignore };
  const options = {
    // Only the first connection may time out, however busy the machine is.
    get client() {
      return new PeerClient({ readTimeoutMs: connections === 0 ? readTimeoutMs : 60_000 });
    },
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
  stream.stop();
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

/** Two messages in two chunks, with a size of two digits; the second message is in both chunks. */
const twoChunks = `${CHUNKED}${chunk(frame + frame.slice(0, 5))}${chunk(frame.slice(5))}0\r\n\r\n`;
const messageEnds = [twoChunks.indexOf(frame) + frame.length, twoChunks.lastIndexOf("\r\n0\r\n")];
const later = createMessage({ ...message, commit: 11 });
const laterResponse = CHUNKED + chunk(Buffer.from(frameOf("message", later)).toString("latin1"));

/** The messages that are complete in the first bytes of `twoChunks`, and that of the next stream. */
function messagesAround(cut: number): Message[] {
  return [...messageEnds.filter((end) => end <= cut).map(() => message), later];
}

test.each([
  ["the header", HEAD],
  ["a chunk's size", `${CHUNKED}1`],
  ["a chunk", CHUNKED + chunk(frame).slice(0, -3)],
  ["a frame's length", CHUNKED + chunk(frame.slice(0, 5))],
  ["a message", CHUNKED + chunk(frame.slice(0, -1))],
])("a peer that stalls in %s is dialled again", async (_name, text) => {
  const respond = (socket: Socket) => socket.write(text, "latin1");
  const { messages, failures } = await outcome(respond, 200, laterResponse);
  expect({ messages, failures }).toEqual({ messages: [later], failures: 0 });
});

test("a stream that is cut at any byte delivers only whole messages, and is opened again", async () => {
  const cuts = Array.from({ length: twoChunks.length + 1 }, (_, cut) => cut);
  const outcomes = cuts.map(async (cut) => {
    const respond = (socket: Socket) => socket.end(twoChunks.slice(0, cut), "latin1");
    const { messages, failures } = await outcome(respond, 60_000, laterResponse);
    return { cut, messages, failures };
  });
  expect(await Promise.all(outcomes)).toEqual(
    cuts.map((cut) => ({ cut, messages: messagesAround(cut), failures: 0 })),
  );
});

test("a stream that is reset in a frame is opened again", async () => {
  const cut = twoChunks.indexOf(frame) + frame.length - 1;
  const respond = (socket: Socket) =>
    socket.write(twoChunks.slice(0, cut), "latin1", () => socket.resetAndDestroy());
  expect((await outcome(respond, 60_000, laterResponse)).messages).toEqual([later]);
});

test("a response that is not HTTP is dialled again", async () => {
  const { events } = await outcome((socket) => socket.write(`SSH-2.0\r\n${CHUNKED}`));
  expect(events).toEqual([]);
});
