// SPDX-License-Identifier: Apache-2.0
// @module-tag clients
// Invalid, misleading and oversized JSON must be refused quickly, without harm to other clients.

import { connect } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { KVService } from "../../../src/api/gen/etcdserverpb.ts";
import { hostileServer } from "./rig.ts";

const hostile = hostileServer("--max-request-bytes", "100000");
const MIB = 1024 * 1024;
const RANGE = "POST /v3/kv/range HTTP/1.1\r\nHost: a\r\n";

async function post(path: string, body: string | Uint8Array): Promise<[number, unknown]> {
  const answer = await fetch(`${hostile.rig.server.url}/v3/${path}`, { method: "POST", body });
  return [answer.status, await answer.json()];
}

/** Sends raw bytes; returns the response once it is long enough, or when the connection closes. */
function exchange(sent: string, isEnough: (text: string) => boolean): Promise<string> {
  const socket = connect(hostile.rig.server.ports.client, "127.0.0.1");
  onTestFinished(() => void socket.destroy());
  socket.write(sent);
  return new Promise((resolve) => {
    let text = "";
    socket.on("error", () => {});
    socket.on("close", () => resolve(text));
    socket.on("data", (chunk: Buffer) => {
      text += chunk.toString("latin1");
      if (isEnough(text)) resolve(text);
    });
  });
}

test.each([
  ["100,000 lists in each other", `{"a":${"[".repeat(100_000)}`, "exceeded max depth"],
  ["3,000 objects that do not end", `{"a":[{"b":`.repeat(3000), "unexpected EOF"],
  ["a key that comes twice", '{"key":"YQ==","key":"YQ=="}', 'duplicate field "key"'],
  ["a number beyond 64 bits", '{"limit":99999999999999999999}', "invalid value for int64"],
  ["a number of a million digits", `{"limit":${"9".repeat(MIB)}}`, "invalid value for int64"],
  ["what is no UTF-8", Buffer.from('{"key":"\xff"}', "latin1"), "invalid UTF-8"],
])("%s", async (_, body, words) => {
  const cpuSeconds = () => hostile.rig.metric("process_cpu_seconds_total");
  const before = await cpuSeconds();
  const [status, { message }] = (await post("kv/range", body)) as [number, { message: string }];
  expect([status, message]).toEqual([400, expect.stringContaining(words)]);
  expect(message.length).toBeLessThan(2000);
  expect((await cpuSeconds()) - before).toBeLessThan(5);
  await hostile.rig.expectServed();
});

test("more than a request may have is refused before it has all come", async () => {
  const length = `Content-Length: ${1024 * MIB}\r\n\r\n`;
  const text = `${RANGE}${length}{"key":"${"A".repeat(4 * MIB)}`;
  const answer = await exchange(text, (said) => said.includes("}"));
  expect(answer).toMatch(/^HTTP\/1.1 429 .*"code":8,"message":"etcdx: the request is larger than/s);
});

test("a request that is complete is answered, however much more was announced", async () => {
  const answer = await exchange(`${RANGE}Content-Length: 900\r\n\r\n{"key":"YQ=="}`, (said) =>
    said.includes("}}"),
  );
  expect(answer).toMatch(/^HTTP\/1.1 200 /);
});

test("what stands behind a request is thrown away, and the next one is answered", async () => {
  const body = `{"key":"YQ=="}${"x".repeat(2 * MIB)}`;
  const first = `${RANGE}Content-Length: ${body.length}\r\n\r\n${body}`;
  const second = "GET /version HTTP/1.1\r\nHost: a\r\n\r\n";
  const answers = await exchange(first + second, (said) => said.includes("etcdcluster"));
  expect(answers.match(/HTTP\/1.1 200 /g)).toHaveLength(2);
});

test.each([
  "Content-Length: 2\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\nGET /health HTTP/1.1\r\n\r\n",
  "Content-Length: 2\r\nContent-Length: 30\r\n\r\n{}GET /health HTTP/1.1\r\n\r\n",
  "Transfer-Encoding: chunked, identity\r\n\r\n0\r\n\r\nGET /health HTTP/1.1\r\n\r\n",
])("a request behind one of two lengths is not served: %j", async (rest) => {
  const answer = await exchange(RANGE + rest, () => false);
  expect(answer).toMatch(/^HTTP\/1.1 400 /);
  expect(answer).not.toContain("health");
});

test("a request in another encoding than chunks is refused", async () => {
  const rest = "Transfer-Encoding: gzip, chunked\r\n\r\n2\r\n{}\r\n0\r\n\r\n";
  const answer = await exchange(RANGE + rest, (said) => said.includes("Unsupported"));
  expect(answer).toMatch(/^HTTP\/1.1 501 .*Connection: close/s);
});

test("a request to two hosts is for neither", async () => {
  const rest = "Host: b\r\nContent-Length: 13\r\n\r\n";
  const answer = await exchange(`${RANGE}${rest}{"key":"YQ=="}`, (said) => said.includes("Bad"));
  expect(answer).toMatch(/^HTTP\/1.1 400 Bad Request\r\n.*Connection: close/s);
});

test("who watches and reads nothing is left behind, and takes no memory that counts", async () => {
  const watch = '{"create_request":{"key":"AA==","range_end":"AA=="}}';
  const head = `POST /v3/watch HTTP/1.1\r\nHost: a\r\nContent-Length: ${watch.length}\r\n\r\n`;
  const socket = connect(hostile.rig.server.ports.client, "127.0.0.1");
  onTestFinished(() => void socket.destroy());
  socket.write(head + watch);
  await new Promise((resolve) => socket.once("data", resolve));
  socket.pause();
  const before = await hostile.rig.metric("process_resident_memory_bytes");
  const pair = { key: Buffer.from("a"), value: Buffer.alloc(90_000) };
  const put = (): Promise<unknown> => hostile.rig.bystander.unary(KVService.put, pair);
  for (let at = 0; at < 150; at++) await Promise.all(Array.from({ length: 10 }, put));
  const after = await hostile.rig.metric("process_resident_memory_bytes");
  expect((after - before) / MIB).toBeLessThan(300);
});
