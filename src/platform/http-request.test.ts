// SPDX-License-Identifier: Apache-2.0

import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { gzipSync } from "node:zlib";
import { expect, onTestFinished, test } from "vitest";
import { type HttpRequest, httpRequest } from "./http-request.ts";

const TEXT = "metric 1\n".repeat(1000);
const PACKED = gzipSync(TEXT);
const GZIP = "Content-Encoding: gzip\r\n";

function message(body: Uint8Array, headers = "", length = body.length): Buffer {
  const head = `HTTP/1.1 200 OK\r\n${headers}Content-Length: ${length}\r\n\r\n`;
  return Buffer.concat([Buffer.from(head), body]);
}

async function get(respond: (socket: Socket) => void, options: Partial<HttpRequest> = {}) {
  const server = createServer((socket) => {
    socket.on("error", () => {}).once("data", () => respond(socket));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  const address = { host: "localhost", port: (server.address() as AddressInfo).port };
  return httpRequest({ address, path: "/", timeoutMs: 60_000, ...options });
}

test.each([
  ["plain", message(Buffer.from(TEXT))],
  ["compressed", message(PACKED, GZIP)],
])("a %s body is returned as text, unless it exceeds the limit", async (_, bytes) => {
  const respond = (socket: Socket): void => void socket.end(bytes);
  expect(await get(respond, { bodyBytesMax: 9000 })).toMatchObject({ status: 200, text: TEXT });
  await expect(get(respond, { bodyBytesMax: 8999 })).rejects.toThrow("8999 bytes");
});

test.each([
  ["a body that is cut off", message(PACKED.subarray(0, 20), GZIP, PACKED.length), "aborted"],
  ["an incomplete gzip stream", message(PACKED.subarray(0, 20), GZIP), "unexpected end"],
  ["no response", "", "socket hang up"],
  ["an upgrade", "HTTP/1.1 101 x\r\nConnection: upgrade\r\nUpgrade: x\r\n\r\n", "closed"],
])("%s is an error", async (_, bytes, error) => {
  await expect(get((socket) => socket.end(bytes))).rejects.toThrow(error);
});

test.each([
  ["before the head", ""],
  ["in the body", message(Buffer.from("a"), "", 2)],
  ["in a body without a length", "HTTP/1.1 200 OK\r\n\r\na"],
])("a server that stalls %s causes a timeout", async (_, bytes) => {
  const response = get((socket) => socket.write(bytes), { timeoutMs: 50 });
  await expect(response).rejects.toThrow("no complete response within 50 ms");
});

test("with a limit of 0, the head is enough", async () => {
  const bytes = message(Buffer.from("a"), "X-Id: 7\r\n", 2);
  const { headers } = await get((socket) => socket.write(bytes), { bodyBytesMax: 0 });
  expect(headers["x-id"]).toBe("7");
});

test("a timeout beyond the maximum of Node's timers lets the response arrive", async () => {
  const respond = (socket: Socket): void => void socket.end(message(Buffer.from(TEXT)));
  expect(await get(respond, { timeoutMs: 2 ** 33 })).toMatchObject({ status: 200 });
});
